using Waverless.Kv;

namespace Waverless.Transactions;

/// <summary>Decides the conditions of the batches that an atomic function writes.</summary>
internal static class BatchConditions
{
    /// <summary>
    /// Checks the conditions of a batch against the snapshot and the run's own writes. Conditions
    /// that hold are checked again at the commit.
    /// </summary>
    /// <returns>
    /// If all conditions hold, -1 and the batch's writes. Otherwise, the index of the first failed
    /// condition and the unchanged batch.
    /// </returns>
    public static async ValueTask<(int Failed, Commit Writes)> EvaluateAsync(
        this Transaction transaction,
        Commit batch,
        CancellationToken ct
    )
    {
        if (!batch.ReadsBeforeWrite)
        {
            return (-1, batch);
        }

        var deletes = new Queue<bool>();
        var condition = 0;
        foreach (var step in BatchStep.Of(batch))
        {
            var holds = await transaction.IsSatisfiedAsync(step, ct);
            if (step.Tag == CommitTag.DeleteIfRevision)
            {
                deletes.Enqueue(holds);
            }
            else if (!holds)
            {
                return (condition, batch);
            }
            else
            {
                condition++;
            }
        }

        return (-1, BatchStep.WritesOf(batch, deletes));
    }
}
