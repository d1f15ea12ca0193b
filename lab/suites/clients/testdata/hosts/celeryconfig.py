"""Gives the guide's Celery application a broker in its working directory."""

broker_url = "filesystem://"
broker_transport_options = {"data_folder_in": ".", "data_folder_out": "."}
worker_concurrency = 2
worker_enable_remote_control = False
