using System.Buffers.Binary;
using Waverless.Apps;
using Waverless.Entities.Keys;
using Waverless.Entities.Maintenance;
using Waverless.EntityFrameworkCore.Relational;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Repartitioning;
using Waverless.Storage.Apply;

namespace Waverless.EntityFrameworkCore.Storage;

/// <summary>Joins the partitions of stores. All records keep their revisions.</summary>
internal sealed class StoreMerge
{
    /// <summary>Number of conflicts that a refusal lists.</summary>
    private const int ShownMax = 10;

    private readonly List<FolderStore> _stores;
    private readonly MergeRules _rules;
    private readonly List<PartitionSurvey> _surveys = [];
    private readonly List<string> _conflicts = [];

    /// <summary>Reads all stores if there are several.</summary>
    /// <exception cref="StorageException">The stores cannot be joined.</exception>
    public StoreMerge(
        List<FolderStore> stores,
        List<(Receipt Receipt, ReceiptOwner Owner)> inbox,
        EntityCatalog entities,
        long nowMs
    )
    {
        _stores = stores;
        _rules = new(nowMs);
        if (stores.Count == 1)
        {
            return;
        }

        var all = stores.Select((store, index) => new StoreSurvey(store, index, entities)).ToList();
        var receipts = new OpenReceipts(inbox, all);
        var numbering = new EventNumbering(receipts);
        foreach (var store in all)
        {
            numbering.Add(store);
            foreach (var earlier in all.TakeWhile(one => one != store))
            {
                foreach (var (app, first, second, what) in earlier.FindConflicts(store))
                {
                    AddConflict(app, first, second, what);
                }
            }

            foreach (var survey in store.Partitions)
            {
                CompareWithEarlier(survey);
                _surveys.Add(survey);
            }
        }

        foreach (var same in _surveys.GroupBy(survey => survey.Id))
        {
            ClearPartialIndexes([.. same]);
        }

        RenamedReceipts = receipts.Renamed;
    }

    public IEnumerable<PartitionId> Partitions =>
        _stores.SelectMany(store => store.Homes.Keys).Distinct();

    /// <inheritdoc cref="OpenReceipts.Renamed"/>
    public List<(string From, string To)> RenamedReceipts { get; } = [];

    /// <inheritdoc cref="MergeRules.Dropped"/>
    public List<string> Dropped => _rules.Dropped;

    /// <summary>Returns the last revision of a partition, and its sorted records.</summary>
    public (Revision Last, IEnumerable<MovedRecord> Records) Read(PartitionId partition)
    {
        var (last, records) = _stores is [var only]
            ? (only.Homes[partition].RevisionOf(partition), only.Homes[partition].Read(partition))
            : Merge(partition, _surveys.FindAll(survey => survey.Id == partition));
        return (last, records.Where(record => !IsRegistration(record)));
    }

    /// <summary>Must be called after all partitions were read.</summary>
    /// <param name="mergesEqualKeys">Whether the operator has accepted one value for equal ones.</param>
    /// <exception cref="StorageException">The stores have conflicts.</exception>
    public void RequireNoConflicts(bool mergesEqualKeys)
    {
        if (_conflicts.Count > 0)
        {
            throw FolderStore.Refusal(
                $"The folders have {_conflicts.Count} conflicts. Start their hosts with the earlier version, "
                    + "make each of these equal or delete it on all hosts but one, and repeat the move:"
                    + ListOf(_conflicts)
            );
        }

        if (!mergesEqualKeys && _rules.EqualKeys is { Count: > 0 } keys)
        {
            throw FolderStore.Refusal(
                $"{keys.Count} keys have the same value in several folders. The database would keep one "
                    + "value, so two counters at 5 would give 5. Put the total of each counter on one host, "
                    + "and delete it on the others, with the earlier version. Add "
                    + $"--{StorageSettings.Section}:MergeEqualKeys=true to keep one value of each key:"
                    + ListOf(keys.Select(one => $"'{one.Key}' in '{one.App}'"))
            );
        }
    }

    private static string ListOf(IEnumerable<string> lines) =>
        string.Concat(lines.Take(ShownMax).Select(one => $"\n- {one}"));

    /// <summary>Lets the node build the indexes again that lack the entities of a store.</summary>
    private static void ClearPartialIndexes(List<PartitionSurvey> surveys)
    {
        var states = surveys.SelectMany(one => one.IndexStates.Keys).ToHashSet();
        foreach (var state in surveys.SelectMany(one => one.FindUnindexed(states)).Distinct())
        {
            var first = surveys.Find(one => one.IndexStates.ContainsKey(state))!;
            first.Replace(first.IndexStates[state], []);
        }
    }

    // Without the record, a host that still uses a moved folder is reported.
    private static bool IsRegistration(MovedRecord record) =>
        MergeRules.IsSystem(record)
        && record.Key.Span[1..].SequenceEqual(((KvKey)StoreRecords.Registration).Span);

    /// <summary>Returns a change log that has only an empty commit.</summary>
    private static MovedRecord[] BeginLog(ulong revision, long timeMs)
    {
        var key = new byte[1 + sizeof(ulong)];
        var time = new byte[ChangeRecord.TimeBytes];
        var floor = new byte[sizeof(ulong)];
        key[0] = (byte)KeySpace.ChangeLog;
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(1), revision);
        BinaryPrimitives.WriteInt64LittleEndian(time, timeMs);
        BinaryPrimitives.WriteUInt64LittleEndian(floor, revision - 1);
        return [new(key, time), new((byte[])[(byte)KeySpace.ChangeLogFloor], floor)];
    }

    /// <summary>Returns whether a record holds only for the history or the content of one store.</summary>
    private static bool IsOfOneStore(MovedRecord record, bool isShared)
    {
        var key = record.Key.Span;
        return (KeySpace)key[0] switch
        {
            KeySpace.Accepted or KeySpace.Commands or KeySpace.Usage or KeySpace.Deferred => true,
            KeySpace.ChangeLog => isShared,
            KeySpace.ChangeLogFloor => isShared && key.Length == 1,

            // The marks contain positions, and only count the crashes of running events.
            KeySpace.Records => isShared && MergeRules.NameOf(record) == RunMarksRecord.Key,
            KeySpace.Values => isShared
                && DerivedKeys.IsPerPartition(TenantKeys.Local(key[1..]))
                && MergeRules.NameOf(record).EndsWith(IndexKeys.Build, StringComparison.Ordinal),
            _ => false,
        };
    }

    private static string Describe(MovedRecord record)
    {
        var name = MergeRules.NameOf(record);
        if (!MergeRules.IsSystem(record))
        {
            return $"the key '{name}' differs";
        }

        return name.Split('/', 2) switch
        {
            ["timer", _] => $"the timer '{Timers.TimerKeys.NameOf(record.Key.Span[1..])}' differs",
            ["flow", _] => "the pauses, weights or limits differ",
            ["debounce", _] => $"both debounce one key of '{name.Split('/')[1]}'",
            _ => $"the record '{name}' differs",
        };
    }

    private (Revision, IEnumerable<MovedRecord>) Merge(
        PartitionId partition,
        List<PartitionSurvey> surveys
    )
    {
        var isShared = surveys.Count > 1;
        var last = surveys.Select(one => one.Folder.RevisionOf(partition)).MaxBy(one => one.Number);
        List<(StoppedFolder Folder, IEnumerable<MovedRecord> Records)> sources =
        [
            .. from survey in surveys
            from records in survey.Read()
            select (survey.Folder, records.Where(record => !IsOfOneStore(record, isShared))),
        ];
        if (isShared)
        {
            last = new(last.Incarnation, partition.Number, last.Number + 1);
            sources.Add((surveys[0].Folder, BeginLog(last.Number, surveys.Max(one => one.TimeMs))));
        }

        return (last, Interleave(partition, sources));
    }

    private IEnumerable<MovedRecord> Interleave(
        PartitionId partition,
        List<(StoppedFolder Folder, IEnumerable<MovedRecord> Records)> sources
    )
    {
        var all = sources.ConvertAll(one => (one.Folder, Cursor: one.Records.GetEnumerator()));
        try
        {
            var open = all.FindAll(one => one.Cursor.MoveNext());

            // The entries of deadlines follow all values.
            HashSet<KvKey> outdated = [];
            while (open.Count > 0)
            {
                var (folder, kept) = open.Select(one => (one.Folder, one.Cursor.Current))
                    .Aggregate(
                        (least, next) =>
                            next.Current.Key.Span.SequenceCompareTo(least.Current.Key.Span) < 0
                                ? next
                                : least
                    );
                var same = open.FindAll(one =>
                    one.Cursor.Current.Key.Span.SequenceEqual(kept.Key.Span)
                );
                foreach (var (other, cursor) in same.Skip(1))
                {
                    if (Choose(partition, kept, cursor.Current, outdated) is { } chosen)
                    {
                        kept = chosen;
                    }
                    else
                    {
                        AddConflict(partition.App, folder, other, Describe(kept));
                    }
                }

                if (!outdated.Contains(new(kept.Key)))
                {
                    yield return kept;
                }

                open.RemoveAll(one => same.Contains(one) && !one.Cursor.MoveNext());
            }
        }
        finally
        {
            all.ForEach(one => one.Cursor.Dispose());
        }
    }

    /// <summary>Returns one record for two with the same key. Null if they conflict.</summary>
    private MovedRecord? Choose(
        PartitionId partition,
        MovedRecord first,
        MovedRecord second,
        HashSet<KvKey> outdated
    )
    {
        switch ((KeySpace)first.Key.Span[0])
        {
            case KeySpace.Values or KeySpace.Records:
                if (_rules.Merge(partition, first, second) is not { } kept)
                {
                    return null;
                }

                outdated.Add(new(PartitionSurvey.DeadlineKeyOf(first)));
                outdated.Add(new(PartitionSurvey.DeadlineKeyOf(second)));
                outdated.Remove(new(PartitionSurvey.DeadlineKeyOf(kept)));
                return kept;

            // Reads of a lane begin at this position.
            case KeySpace.Functions:
                return first.Value!.Value.Span.SequenceCompareTo(second.Value!.Value.Span) <= 0
                    ? first
                    : second;
            case KeySpace.Deadlines or KeySpace.ChangeLogFloor or KeySpace.Objects:
                return first;
            default:
                return null;
        }
    }

    private void CompareWithEarlier(PartitionSurvey survey)
    {
        var plan = survey.Plan;
        foreach (var earlier in _surveys.Where(one => one.Id == survey.Id))
        {
            if (
                !plan.Layout.IsSameAs(earlier.Plan.Layout)
                || plan.Step != LayoutStep.None
                || earlier.Plan.Step != LayoutStep.None
            )
            {
                AddConflict(
                    survey.Id.App,
                    earlier.Folder,
                    survey.Folder,
                    "the app has other partitions, or is being repartitioned"
                );
            }

            foreach (var duplicate in earlier.Unique.FindDuplicates(survey.Unique))
            {
                AddConflict(survey.Id.App, earlier.Folder, survey.Folder, duplicate);
            }
        }
    }

    private void AddConflict(string app, StoppedFolder first, StoppedFolder second, string what) =>
        _conflicts.Add($"In '{app}' of {first.Path} and {second.Path}, {what}.");
}
