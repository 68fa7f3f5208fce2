"""x-display.py COMMAND...: runs COMMAND with a display that answers one X client with a refusal. Prints that client's cookie type."""

import os
import socket
import struct
import subprocess
import sys

with socket.create_server(("127.0.0.1", 6077)) as display:
    display.settimeout(120)
    with subprocess.Popen(sys.argv[1:], env={**os.environ, "DISPLAY": "127.0.0.1:77"}):
        client, _ = display.accept()
        with client, client.makefile("rb") as request:
            name_length, data_length = struct.unpack("<6xHH2x", request.read(12))
            print(request.read(-(-name_length // 4) * 4 + data_length)[:name_length].decode())
            client.sendall(struct.pack("<BBHHH", 0, 4, 11, 0, 1) + b"test")
