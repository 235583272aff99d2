#!/bin/sh
#SBATCH --job-name=sim-merge
#SBATCH --cpus-per-task=1
#SBATCH --requeue

exec "$1/merge" "$2" --jobs "$SLURM_CPUS_PER_TASK"
