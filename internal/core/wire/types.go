package wire

import (
	"fmt"
	"reflect"
)

// Type identifies the kind of message in a frame. The numbers are part of the wire format.
type Type uint8

// Message types.
const (
	TypeHello      Type = 1
	TypeHelloReply Type = 2
	TypeRaft       Type = 3
	TypeProbe      Type = 4
	TypeProbeReply Type = 5
	TypeProof      Type = 6
	TypeCheckpoint Type = 7
	// TypeCheckpointAsk and TypeCheckpointPart move a checkpoint to a replica that is too far behind.
	TypeCheckpointAsk  Type = 8
	TypeCheckpointPart Type = 9
	// TypeGreet and TypeGreetReply let a shard learn what another shard has recorded about its log.
	TypeGreet      Type = 10
	TypeGreetReply Type = 11
	// TypePing and TypePong show that a connection works.
	TypePing     Type = 12
	TypePong     Type = 13
	TypeTransfer Type = 16
	TypePrepare  Type = 17
	TypeFinish   Type = 18
	TypeInquire  Type = 19
	TypeStatus   Type = 20
	TypeCancel   Type = 21
	TypeBalance  Type = 22
	TypeAdmin    Type = 23
	TypeReply    Type = 24
	TypeAudit    Type = 25
	TypeQuery    Type = 26
	TypeChange   Type = 27
	TypeTable    Type = 28

	TypeAlarm        Type = 29
	TypeDiskWarning  Type = 30
	TypeRepair       Type = 31
	TypeRestorePoint Type = 32
)

// declaration describes one Type.
type declaration struct {
	name   string
	empty  func() Message
	layout Layout
}

// messages is read-only.
var messages = [...]declaration{
	TypeHello:          declare[Hello]("hello"),
	TypeHelloReply:     declare[HelloReply]("hello-reply"),
	TypeRaft:           declare[Raft]("raft"),
	TypeProbe:          declare[Probe]("probe"),
	TypeProbeReply:     declare[ProbeReply]("probe-reply"),
	TypeProof:          declare[Proof]("proof"),
	TypeCheckpoint:     declare[Checkpoint]("checkpoint"),
	TypeCheckpointAsk:  declare[CheckpointAsk]("checkpoint-ask"),
	TypeCheckpointPart: declare[CheckpointPart]("checkpoint-part"),
	TypeGreet:          declare[Greet]("greet"),
	TypeGreetReply:     declare[GreetReply]("greet-reply"),
	TypePing:           declare[Ping]("ping"),
	TypePong:           declare[Pong]("pong"),
	TypeTransfer:       declare[TransferRequest]("transfer"),
	TypePrepare:        declare[PrepareRequest]("prepare"),
	TypeFinish:         declare[FinishRequest]("finish"),
	TypeInquire:        declare[InquireRequest]("inquire"),
	TypeStatus:         declare[StatusRequest]("status"),
	TypeCancel:         declare[CancelRequest]("cancel"),
	TypeBalance:        declare[BalanceRequest]("balance"),
	TypeAdmin:          declare[AdminRequest]("admin"),
	TypeReply:          declare[Reply]("reply"),
	TypeAudit:          declare[AuditRequest]("audit"),
	TypeQuery:          declare[QueryRequest]("query"),
	TypeChange:         declare[ChangeRequest]("change"),
	TypeTable:          declare[TableRequest]("table"),
	TypeAlarm:          declare[Alarm]("alarm"),
	TypeDiskWarning:    declare[DiskWarning]("disk-warning"),
	TypeRepair:         declare[Repair]("repair"),
	TypeRestorePoint:   declare[RestorePoint]("restore-point"),
}

func declare[T any, P interface {
	*T
	Message
}](name string) declaration {
	return declaration{name, func() Message { return P(new(T)) }, LayoutOf(reflect.TypeFor[T]())}
}

// New returns an empty message of a type, or nil if the type is unknown.
func New(t Type) Message {
	if !t.known() {
		return nil
	}
	return messages[t].empty()
}

func (t Type) known() bool { return int(t) < len(messages) && messages[t].empty != nil }

// String returns the message's name in lower case, for errors and logs.
func (t Type) String() string {
	if t.known() {
		return messages[t].name
	}
	return fmt.Sprintf("type-%d", uint8(t))
}

// Message is the content of a frame: a pointer to one of this package's message types, such as
// *Hello or *Reply.
type Message interface{ kind() Type }

// TypeOf returns a message's type byte.
func TypeOf(m Message) Type { return m.kind() }

func (*Hello) kind() Type           { return TypeHello }
func (*HelloReply) kind() Type      { return TypeHelloReply }
func (*Proof) kind() Type           { return TypeProof }
func (*Raft) kind() Type            { return TypeRaft }
func (*Probe) kind() Type           { return TypeProbe }
func (*ProbeReply) kind() Type      { return TypeProbeReply }
func (*Checkpoint) kind() Type      { return TypeCheckpoint }
func (*CheckpointAsk) kind() Type   { return TypeCheckpointAsk }
func (*CheckpointPart) kind() Type  { return TypeCheckpointPart }
func (*Greet) kind() Type           { return TypeGreet }
func (*GreetReply) kind() Type      { return TypeGreetReply }
func (*Ping) kind() Type            { return TypePing }
func (*Pong) kind() Type            { return TypePong }
func (*TransferRequest) kind() Type { return TypeTransfer }
func (*PrepareRequest) kind() Type  { return TypePrepare }
func (*FinishRequest) kind() Type   { return TypeFinish }
func (*InquireRequest) kind() Type  { return TypeInquire }
func (*StatusRequest) kind() Type   { return TypeStatus }
func (*CancelRequest) kind() Type   { return TypeCancel }
func (*BalanceRequest) kind() Type  { return TypeBalance }
func (*AdminRequest) kind() Type    { return TypeAdmin }
func (*AuditRequest) kind() Type    { return TypeAudit }
func (*QueryRequest) kind() Type    { return TypeQuery }
func (*ChangeRequest) kind() Type   { return TypeChange }
func (*TableRequest) kind() Type    { return TypeTable }
func (*Reply) kind() Type           { return TypeReply }
func (*Alarm) kind() Type           { return TypeAlarm }
func (*DiskWarning) kind() Type     { return TypeDiskWarning }
func (*Repair) kind() Type          { return TypeRepair }
func (*RestorePoint) kind() Type    { return TypeRestorePoint }
