using System.Text;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>Keeps the transaction of an invocation in a keyed app within its partition key.</summary>
/// <remarks>Partition numbers are not compared, so no result depends on the hash of a key.</remarks>
internal static class PartitionAccess
{
    /// <summary>
    /// Returns whether a data key has the invocation's partition key, or both have none. Always true in
    /// an app that is not keyed.
    /// </summary>
    public static bool Owns(this Invocation call, ReadOnlySpan<byte> key) =>
        call.App is not { Declared.IsKeyed: true } app
        || DerivedKeys.IsPerPartition(key)
        || call.HasKey(app.Declared.ValueIn(key));

    /// <summary>Returns whether an invocation may write the data of a partition key.</summary>
    /// <param name="call">Invocation in a keyed app.</param>
    /// <param name="value">Partition key. Empty for unpartitioned data.</param>
    public static bool HasKey(this Invocation call, ReadOnlySpan<byte> value) =>
        call.PartitionKey is { } own
            ? Ascii.Equals(value, own)
            : value.IsEmpty || !call.App!.Partitions.IsKeyed;

    /// <summary>Throws unless a data key has the invocation's partition key.</summary>
    /// <param name="call">The invocation.</param>
    /// <param name="key">The data key.</param>
    /// <param name="verb">The operation, such as "writes".</param>
    public static void DemandOwn(this Invocation call, ReadOnlySpan<byte> key, string verb)
    {
        if (call.Owns(key))
        {
            return;
        }

        var own = BatchKeys.Describe(Encoding.UTF8.GetBytes(call.PartitionKey ?? ""));
        var advice = call switch
        {
            { PartitionKey: not null } =>
                "Send a message to a function for that data. If the keys are two spellings of one "
                    + "Guid or number, set KeyType in PartitionBy.",
            { Function.Traits.IsHostCode: true } => "Name the partition key with InPartition.",
            { Event: not null, App.Partitions.HasChanged: true } =>
                "Declare PartitionBy on the function, or pass a partition key."
                    + " Work from before the app had keys must be started again with a key.",
            _ => "Declare PartitionBy on the function, or pass a partition key.",
        };
        throw new InvocationRefusedException(
            InvocationStatus.PermissionDenied,
            $"'{call.Address}' runs with {own}, but {verb} {KeyText.Format(key)}, which has "
                + $"{BatchKeys.Describe(call.App!.Declared.ValueIn(key))}. {advice}"
        );
    }

    /// <summary>Throws unless all data keys of a batch have the invocation's partition key.</summary>
    public static void DemandOwn(this Invocation call, Commit batch)
    {
        if (call.App is not { Declared.IsKeyed: true })
        {
            return;
        }

        var reader = batch.Read();
        while (reader.TryRead(out var operation))
        {
            if (operation.HasDataKey)
            {
                call.DemandOwn(operation.Key, "writes");
            }
        }
    }
}
