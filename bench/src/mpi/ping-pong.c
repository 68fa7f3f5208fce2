/* Two MPI ranks exchange messages. Rank 0 prints the median one-way latency of 1 byte and the median bandwidth of 4 MiB, as JSON. */
#include <mpi.h>
#include <stdio.h>
#include <stdlib.h>

enum { LARGE = 4 << 20, MAX_TRIPS = 100000, MIN_TRIPS = 5 };
enum { MORE, LAST };
static char message[LARGE];
static double trips[MAX_TRIPS];

static int ascending(const void *left, const void *right) {
  double difference = *(const double *)left - *(const double *)right;
  return (difference > 0) - (difference < 0);
}

/* Returns the median one-way time in seconds. */
static double measure(int bytes, double seconds) {
  double end = MPI_Wtime() + seconds;
  int count = 0;
  for (int tag = MORE; tag == MORE;) {
    double start = MPI_Wtime();
    if (count == MAX_TRIPS - 1 || (start > end && count >= MIN_TRIPS)) tag = LAST;
    MPI_Send(message, bytes, MPI_BYTE, 1, tag, MPI_COMM_WORLD);
    MPI_Recv(message, bytes, MPI_BYTE, 1, tag, MPI_COMM_WORLD, MPI_STATUS_IGNORE);
    trips[count++] = MPI_Wtime() - start;
  }
  qsort(trips, count, sizeof *trips, ascending);
  return trips[count / 2] / 2;
}

static void echo(int bytes) {
  MPI_Status status;
  do {
    MPI_Recv(message, bytes, MPI_BYTE, 0, MPI_ANY_TAG, MPI_COMM_WORLD, &status);
    MPI_Send(message, bytes, MPI_BYTE, 0, status.MPI_TAG, MPI_COMM_WORLD);
  } while (status.MPI_TAG == MORE);
}

int main(int argc, char **argv) {
  int rank;
  MPI_Init(&argc, &argv);
  MPI_Comm_rank(MPI_COMM_WORLD, &rank);
  MPI_Barrier(MPI_COMM_WORLD);
  if (rank == 0) {
    double small = measure(1, 0.5);
    double large = measure(LARGE, 1.5);
    printf("{\"latencyUs\": %f, \"gbits\": %f}\n", small * 1e6, LARGE * 8 / large / 1e9);
  } else {
    echo(1);
    echo(LARGE);
  }
  return MPI_Finalize();
}
