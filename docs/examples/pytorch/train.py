"""Fits a linear model on several nodes. Each rank has its own data, and PyTorch averages the gradients."""

import socket

import torch
import torch.distributed
from mpi4py import MPI
from torch.nn.parallel import DistributedDataParallel

world = MPI.COMM_WORLD
# The ranks find each other through MASTER_ADDR and MASTER_PORT.
torch.distributed.init_process_group("gloo", rank=world.rank, world_size=world.size)

torch.manual_seed(world.rank)
inputs = torch.randn(256, 3)
targets = inputs @ torch.tensor([[1.0], [2.0], [3.0]])
model = DistributedDataParallel(torch.nn.Linear(3, 1, bias=False))
optimizer = torch.optim.SGD(model.parameters(), lr=0.1)

losses = []
for _ in range(10):
    optimizer.zero_grad()
    loss = torch.nn.functional.mse_loss(model(inputs), targets)
    loss.backward()
    optimizer.step()
    losses.append(world.allreduce(loss.item()) / world.size)

weights = " ".join(f"{weight:.5f}" for weight in model.module.weight[0].tolist())
lines = world.gather(f"rank {world.rank} on {socket.gethostname()}: weights {weights}")
if world.rank == 0:
    print(*lines, f"loss {losses[0]:.3f} -> {losses[-1]:.3f}", sep="\n")
torch.distributed.destroy_process_group()
