using System.Text;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Repartitioning;

namespace Waverless.Timers;

/// <summary>Declares the records of timers.</summary>
internal static class TimerKinds
{
    public static IPlugin[] Create() =>
        [
            new TimerKind(),
            new AlarmKind(),
            new EndedKind(),
            new StartedKind(),
            new UnownedKind(new(TimerKeys.Suspended)),
            new UnownedKind(new(TimerKeys.Sent)),
            new UnownedKind(new(ClockSkewRecord.Key)),
            new TimerPlacement(),
            new TimerLeftovers(),
        ];

    private static RecordClaim ClaimOfTimer(
        RecordOwner owner,
        ReadOnlySpan<byte> key,
        TimerRecord? timer = null
    ) =>
        !TimerKeys.IsTimer(key) || TimerKeys.IsDeclared(key) ? default
        : timer is not null
        || owner.Tenant is null
        || (owner.IsKeyed && TimerKeys.ScopeOf(key) is not null)
            ? owner.Is(TimerKeys.ScopeOf(key), timer?.Context)
        : new(false, key.ToArray());

    private sealed class TimerKind()
        : RecordKind(new(TimerKeys.All.ToArray()), RecordExport.Unordered, "A timer"),
            IMovableKind
    {
        public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
            ClaimOfTimer(owner, record.Key.Span, TimerRecord.Decode(record.Value.Span));

        public override RecordClaim ClaimOfSweep(RecordOwner owner, string name) =>
            ClaimOfTimer(owner, Encoding.UTF8.GetBytes(name));

        public override KvKey[] PlacedPrefixes(bool canBeKeyed) =>
            canBeKeyed ? ["timer/c/", "timer/k/"] : ["timer/c/"];

        public override bool Erase(Commit commit, ReadOnlySpan<byte> key)
        {
            commit.Delete(key, KeyArea.System);
            commit.Delete(TimerKeys.AlarmOf(key), KeyArea.System);
            commit.Delete(TimerKeys.StartedBy(key), KeyArea.System);
            return true;
        }

        public override bool IsInUse(ReadOnlySpan<byte> key) => !TimerKeys.IsOfTenant(key);

        public override bool IsConsistent(KvEntry record) =>
            (TimerRecord.Decode(record.Value.Span) ?? throw new FormatException()).PartitionKey
                is not { } key
            || key == (TimerKeys.ScopeOf(record.Key.Span) ?? key);

        public override (string Function, string? FairnessKey)? WorkOf(KvEntry record) =>
            TimerRecord.Decode(record.Value.Span) is { } timer
                ? (timer.Function, timer.FairnessKey)
                : null;

        public override void Import(Commit commit, KvEntry record) =>
            TimerChange.Move(
                commit,
                record.Key.Span.ToArray(),
                TimerRecord.Decode(record.Value.Span)!
            );

        public ValueTask<IEnumerable<Relocation>> PlaceAsync(
            RecordPlacement placement,
            KvKey key,
            KvEntry? entry
        ) => TimerPlacement.PlaceAsync(placement, key, entry);

        public ValueTask<string?> FindUnreadableAsync(LayoutStore store, int partition) =>
            store
                .AllAsync(partition, KeyArea.System, KvRange.Prefix(Prefix))
                .Where(entry =>
                    !TimerKeys.IsDeclared(entry.Key.Span)
                    && TimerRecord.Decode(entry.Value.Span) is null
                )
                .Select(entry => TimerPlacement.DescribeUnreadable(entry.Key))
                .FirstOrDefaultAsync();
    }

    /// <summary>An alarm is moved, imported and erased with its timer.</summary>
    private sealed class AlarmKind() : RecordKind("alarm/", RecordExport.None, null)
    {
        public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) => default;

        public override bool CanEraseDeadline(RecordOwner owner, ReadOnlySpan<byte> key) =>
            ClaimOfTimer(owner, TimerKeys.TimerOfAlarm(key)).IsOwned;
    }

    private sealed class EndedKind() : RecordKind("ended/", RecordExport.Ordered, null)
    {
        public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
            ClaimOfTimer(owner, record.Key.Span[Prefix.Span.Length..]);
    }

    private sealed class StartedKind()
        : RecordKind(new(TimerKeys.StartedBy([])), RecordExport.Unordered, null),
            IMovableKind
    {
        public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
            ClaimOfTimer(owner, record.Key.Span[Prefix.Span.Length..]);

        public async ValueTask<IEnumerable<Relocation>> PlaceAsync(
            RecordPlacement placement,
            KvKey key,
            KvEntry? entry
        )
        {
            var (at, to) = (placement.At, placement.Next);
            var name = key.Span[Prefix.Span.Length..].ToArray();
            if (
                !placement.Plan.Layout.IsKeyed
                && entry is { } id
                && await placement.Store.GetRecordAsync(at, name) is { } timer
            )
            {
                name = TimerPlacement.Of(placement.App, to, at, name, timer.Value.Span).Key;
                entry = id with { Key = new KvKey(TimerKeys.StartedBy(name)) };
            }

            var scope = TimerKeys.ScopeOf(name);
            return
            [
                placement.To(
                    scope is null ? at % to.Count : to.PartitionOfValue(scope),
                    key,
                    entry
                ),
            ];
        }
    }
}
