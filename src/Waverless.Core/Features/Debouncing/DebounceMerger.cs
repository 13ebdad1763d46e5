using System.Text;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Debouncing;

/// <summary>Finds the commits whose debounced events all have a waiting event.</summary>
internal sealed class DebounceMerger(IStorageEngine engine) : IEventMerger
{
    public async Task<bool> AreMergedAsync(PartitionId partition, Commit commit)
    {
        List<(DebounceStore Store, EventRecord Record)> arrivals = [];
        for (var reader = commit.Read(); reader.TryRead(out var operation); )
        {
            if (operation is { Tag: CommitTag.Event, Position.DueMs: HeldEvent.ArrivalMs })
            {
                var target = operation.PeerApp.IsEmpty
                    ? partition
                    : new(Encoding.UTF8.GetString(operation.PeerApp), operation.PeerPartition);
                var function = Encoding.UTF8.GetString(operation.Function);
                arrivals.Add((new(engine, target, function), EventRecord.Decode(operation.Value)!));
            }
        }

        var areMerged = arrivals.Count > 0 && arrivals.Count == commit.EventCount;
        try
        {
            foreach (var (store, record) in arrivals)
            {
                areMerged = areMerged && await store.HasSlotAsync(record);
            }

            return areMerged;
        }
        catch (StorageException)
        {
            // The sender gets the refusal.
            return false;
        }
    }
}
