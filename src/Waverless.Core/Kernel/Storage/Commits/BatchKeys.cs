using System.Text;
using Waverless.Apps;

namespace Waverless.Kv;

/// <summary>Checks that a batch in a keyed app has the data of only one partition key.</summary>
internal static class BatchKeys
{
    /// <summary>Returns a failed result if a batch mixes partition keys, otherwise null.</summary>
    public static CommitResult? RejectMixed(CatalogSnapshot catalog, string app, Commit batch)
    {
        if (
            batch.OperationCount < 2
            || !catalog.Apps.TryGetValue(app, out var deployed)
            || !deployed.Declared.IsKeyed
        )
        {
            return null;
        }

        scoped ReadOnlySpan<byte> first = default;
        scoped ReadOnlySpan<byte> expected = default;
        var reader = batch.Read();
        while (reader.TryRead(out var operation))
        {
            if (!operation.HasDataKey || DerivedKeys.IsPerPartition(operation.Key))
            {
                continue;
            }

            var value = deployed.Declared.ValueIn(operation.Key);
            if (first.IsEmpty)
            {
                first = operation.Key;
                expected = value;
            }
            else if (!value.SequenceEqual(expected))
            {
                return CommitResult.Rejected(
                    CommitRejection.CrossPartition,
                    $"The batch has {KeyText.Format(first)} with {Describe(expected)}, and "
                        + $"{KeyText.Format(operation.Key)} with {Describe(value)}. Use one batch for each "
                        + "partition key, or enqueue a message for the other data."
                );
            }
        }

        return null;
    }

    /// <summary>Names a partition key in a message. Empty stands for no key.</summary>
    public static string Describe(ReadOnlySpan<byte> value) =>
        value.IsEmpty
            ? "no partition key"
            : $"the partition key '{PartitionKeyText.Display(Encoding.UTF8.GetString(value))}'";
}
