using Waverless.Kv;

namespace Waverless.Transactions;

/// <summary>
/// An operation of a batch whose outcome depends on stored data: a condition or a conditional delete.
/// </summary>
internal readonly record struct BatchStep(CommitTag Tag, KvKey Key, ulong Number)
{
    /// <summary>Returns whether the operation's condition holds for a state of its key.</summary>
    public bool Holds(bool isPresent, ulong number) =>
        Tag switch
        {
            CommitTag.RequireAbsent => !isPresent,
            CommitTag.RequirePresent => isPresent,
            _ => isPresent && number == Number,
        };

    /// <summary>Returns the conditions and conditional deletes of a batch, in order.</summary>
    public static List<BatchStep> Of(Commit batch)
    {
        var steps = new List<BatchStep>();
        var reader = batch.Read();
        while (reader.TryRead(out var o))
        {
            if (DependsOnData(o))
            {
                steps.Add(new BatchStep(o.Tag, new KvKey(o.Key.ToArray()), o.Number));
            }
        }

        return steps;
    }

    /// <summary>
    /// Returns the writes of a batch, in order. The caller must have checked the batch's conditions.
    /// <paramref name="deletes"/> specifies for each conditional delete whether it takes effect.
    /// </summary>
    public static Commit WritesOf(Commit batch, Queue<bool> deletes)
    {
        var writes = new Commit();
        var reader = batch.Read();
        while (reader.TryRead(out var o))
        {
            if (!DependsOnData(o))
            {
                writes.AddEncoded(o, reader.Last);
            }
            else if (o.Tag == CommitTag.DeleteIfRevision && deletes.Dequeue())
            {
                writes.Delete(o.Key);
            }
        }

        return writes;
    }

    private static bool DependsOnData(in CommitOperation o) =>
        o.Area == KeyArea.Data
        && o.Tag
            is CommitTag.RequireRevision
                or CommitTag.RequireAbsent
                or CommitTag.RequirePresent
                or CommitTag.DeleteIfRevision;
}
