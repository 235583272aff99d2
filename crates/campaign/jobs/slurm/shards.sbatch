#!/bin/sh
#SBATCH --job-name=sim-shards
#SBATCH --array=1-@SHARDS@
#SBATCH --cpus-per-task=1
#SBATCH --requeue
# Slurm does not repeat a task after its time limit. Set SBATCH_TIMELIMIT if the default of the partition is too short.
#SBATCH --open-mode=append

"$1/shard" "$2" "$SLURM_ARRAY_TASK_ID" --jobs "$SLURM_CPUS_PER_TASK" && exit
code=$?
# Slurm repeats a task after the loss of its node, but not after the loss of its process.
if [ "$code" != 64 ] && [ "${SLURM_RESTART_COUNT:-0}" -lt 3 ]; then
    scontrol requeue "${SLURM_ARRAY_JOB_ID}_$SLURM_ARRAY_TASK_ID"
fi
exit "$code"
