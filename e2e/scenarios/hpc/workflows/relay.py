"""relay.py ADDRESS PORT: receives one SMTP session and prints what the client sent."""

import socket
import sys

with socket.create_server((sys.argv[1], int(sys.argv[2]))) as server:
    server.settimeout(120)
    connection, _ = server.accept()
    connection.sendall(b"220 relay\r\n")
    in_message = False
    for line in connection.makefile():
        print(line, end="")
        command = line.strip().lower()
        if in_message and command != ".":
            continue
        in_message = command == "data"
        connection.sendall({"data": b"354 send\r\n", "quit": b"221 bye\r\n"}.get(command, b"250 ok\r\n"))
