# docker build -t raftbank .
# docker run --rm -it --network host raftbank demo
# A server, in the directory that "raftbank init --hosts" made for its machine (server N listens on port 9000 + N):
# docker run -d --restart always --network host --user "$(id -u)" -v "$PWD:/data" raftbank server 1 --config bank.toml --key-file bank.key
FROM golang:1.26 AS build
# Needed only if the context has no .git directory: --build-arg COMMIT="$(packaging/commit.sh)"
ARG COMMIT
WORKDIR /source
COPY . .
RUN packaging/build.sh /made/image && mkdir -m 1777 /made/image/tmp && mkdir /made/data

FROM scratch
COPY --from=build /made/image /
COPY --from=build --chown=65532:65532 /made/data /data
USER 65532:65532
WORKDIR /data
VOLUME /data
EXPOSE 9000-9009
ENTRYPOINT ["/usr/bin/raftbank"]
