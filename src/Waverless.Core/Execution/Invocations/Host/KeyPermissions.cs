using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Tenancy;

namespace Waverless.Invocations;

/// <summary>Checks the keys that an invocation uses against the manifest of its function.</summary>
internal sealed class KeyPermissions(
    DeployedFunction function,
    Invocation call,
    CommitPipeline commits,
    bool recordsKeys
)
{
    private TriggerKey _ownKey = new(call.Event, call.EventId, call.Function.AllKeys);

    // Index of the event that _ownKey belongs to. Used if the function processes a batch of events.
    private int _currentEvent = EventBatch.AllEvents;
    private UsedKeys _used;

    /// <summary>The key that triggered the function, which needs no permission.</summary>
    public ref TriggerKey OwnKey => ref _ownKey;

    /// <summary>The keys that were checked, which are all keys that the run has used.</summary>
    public UsedKeys Used => _used;

    public bool MayRead(KvKey key) => Check(key.Span, KeyOperations.Get).Allowed;

    /// <summary>
    /// Throws if the manifest does not allow an operation. Returns whether the commit contains keys
    /// of another app.
    /// </summary>
    public bool Demand(Commit commit)
    {
        var reachesOther = false;
        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            // A workflow deletes the timeouts of its own waits.
            if (
                operation.Area == KeyArea.System
                || (operation.Tag == CommitTag.Complete && function.Manifest.Traits.CompletesEvents)
            )
            {
                continue;
            }

            var needed = operation.Tag switch
            {
                CommitTag.Put or CommitTag.PutFor or CommitTag.PutUntil => KeyOperations.Set,
                CommitTag.Delete or CommitTag.DeleteIfRevision => KeyOperations.Delete,
                _ => KeyOperations.Get,
            };
            Demand(operation.Key, needed);
            if (!SharedWrites.IsOtherAppKey(operation.Key))
            {
                continue;
            }

            reachesOther = true;
            if (function.Commit == CommitMode.Atomic)
            {
                var reason = SharedWrites.RejectionReason(commits, call, operation.Key);
                Demand(CapabilityCheck.Denied(reason));
            }
        }

        return reachesOther;
    }

    public void Demand(ReadOnlySpan<byte> key, KeyOperations operation)
    {
        if (call.Batch is { } batch && batch.Current > _currentEvent)
        {
            _currentEvent = batch.Current;
            var begun = batch.Pending[_currentEvent];
            _ownKey = new TriggerKey(begun.Record, begun.Id, call.Function.AllKeys);
        }

        Demand(Check(key, operation));
    }

    public static void Demand(in CapabilityCheck check)
    {
        if (!check.Allowed)
        {
            throw new InvocationRefusedException(InvocationStatus.PermissionDenied, check.Denial);
        }
    }

    private CapabilityCheck Check(ReadOnlySpan<byte> key, KeyOperations operation)
    {
        var local = ToDeclared(key);
        if (recordsKeys)
        {
            _used.Add(
                DerivedKeys.SourceOf(local) is not { IsEmpty: false } source ? key
                : local.Length == key.Length ? source
                : (byte[])[.. key[..^local.Length], .. source]
            );
        }

        return function.Capabilities.Check(local, operation, _ownKey.Is(key) ? local : default);
    }

    /// <summary>Returns a stored key as the patterns of the function match it.</summary>
    private ReadOnlySpan<byte> ToDeclared(ReadOnlySpan<byte> key) =>
        function.Plan.Find<ICompartmentRule>() is { } compartments
        && QualifiedKey.TrySplit(key, out var other, out var rest)
        && CompartmentKeys.PrefixLength(rest) is > 0 and var length
        && compartments.Divides(other.IsEmpty ? call.Address.App : Encoding.UTF8.GetString(other))
            ? other.IsEmpty
                ? rest[length..]
                : (byte[])[.. key[..^rest.Length], .. rest[length..]]
            : key;
}
