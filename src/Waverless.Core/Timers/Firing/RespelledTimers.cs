using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>Refuses a function's change of a timer that is stored under another spelling of a key.</summary>
/// <remarks>Each spelling has its own partition, so the commit would leave that timer running.</remarks>
internal static class RespelledTimers
{
    /// <summary>Returns the other spellings under which an invocation's key can have timers.</summary>
    public static string[] KeysOf(Invocation call) =>
        call
            is {
                PartitionKey: { } key,
                App: { Manifest.InferredKeyType: not null, Partitions.IsKeyed: true } app
            }
            ?
            [
                .. (app.TimerSpellings?[key] ?? [])
                    .Append(KeySpellings.OtherOf(call))
                    .OfType<string>()
                    .Distinct(),
            ]
            : [];

    /// <summary>Throws if one of the keys has a timer with the name of a change.</summary>
    /// <exception cref="InvocationRefusedException">Such a timer exists, or the store failed.</exception>
    public static async ValueTask ThrowIfStoredAsync(
        IStorageEngine engine,
        Invocation call,
        string[] keys,
        IEnumerable<TimerChange> changes,
        string? tenant,
        CancellationToken ct
    )
    {
        var names = changes
            .SelectMany(one => new[] { one.Name, TimerNames.Stored(one.Name, tenant) })
            .Distinct();
        try
        {
            foreach (var (name, key) in names.SelectMany(_ => keys, (name, key) => (name, key)))
            {
                var records = new RecordReader(engine, call.App!.Partitions.IdOfValue(key));
                if (await records.ReadEntryAsync(TimerKeys.TimerOf(name, key), ct) is not null)
                {
                    throw Refuse(call, name, key);
                }
            }
        }
        catch (StorageException failure)
        {
            throw CommitFailures.ToException(failure);
        }
    }

    private static InvocationRefusedException Refuse(Invocation call, string name, string stored)
    {
        // ForKey reaches the given and the standard spelling.
        var given = call.App!.Manifest.StandardKey(stored) == stored ? call.PartitionKey! : stored;
        return new(
            InvocationStatus.PermissionDenied,
            $"'{call.Address}' cannot change the timer '{name}', which is stored under another spelling of "
                + "its partition key. In host code, set the timer again or delete it with "
                + $"ITimers.ForKey(\"{PartitionKeyText.Display(given)}\")."
        );
    }
}
