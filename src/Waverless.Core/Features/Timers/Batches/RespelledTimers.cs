using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Tenancy;

namespace Waverless.Timers;

/// <summary>Refuses a function's change of a timer that is stored under another spelling of a key.</summary>
/// <remarks>Each spelling has its own partition, so the commit would leave that timer running.</remarks>
internal sealed class RespelledTimers(IStorageEngine engine) : IBatchCheck
{
    public bool ReadsData => false;

    public bool AppliesTo(DeployedFunction function) =>
        function.App.Manifest.InferredKeyType is not null;

    public bool IsNeeded(string app, KvBatch batch, Invocation? call) =>
        batch.Records is not null && call is not null && KeysOf(call) is not [];

    public async ValueTask<string?> FindErrorAsync(
        KvBatch batch,
        BatchWriter writer,
        CancellationToken ct
    )
    {
        var call = writer.Call!;
        var (keys, tenant) = (KeysOf(call), writer.ReadBaggage().CarriedTenant);
        var names = batch
            .Records!.OfType<TimerChange>()
            .SelectMany(one => new[] { one.Name, TimerNames.Stored(one.Name, tenant) })
            .Distinct();
        try
        {
            foreach (var (name, key) in names.SelectMany(_ => keys, (name, key) => (name, key)))
            {
                var records = new RecordReader(engine, call.App!.Partitions.IdOfValue(key));
                if (await records.ReadEntryAsync(TimerKeys.TimerOf(name, key), ct) is not null)
                {
                    return ErrorOf(call, name, key);
                }
            }

            return null;
        }
        catch (StorageException failure)
        {
            throw CommitFailures.ToException(failure);
        }
    }

    /// <summary>Returns the other spellings under which an invocation's key can have timers.</summary>
    private static string[] KeysOf(Invocation call) =>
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

    private static string ErrorOf(Invocation call, string name, string stored)
    {
        // ForKey reaches the given and the standard spelling.
        var given = call.App!.Manifest.StandardKey(stored) == stored ? call.PartitionKey! : stored;
        return $"'{call.Address}' cannot change the timer '{name}', which is stored under another spelling "
            + "of its partition key. In host code, set the timer again or delete it with "
            + $"ITimers.ForKey(\"{PartitionKeyText.Display(given)}\").";
    }
}
