using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Repartitioning;
using Waverless.Timers;

namespace Waverless.Nodes;

/// <summary>The size of an app's waiting events and timers on one node.</summary>
/// <param name="PayloadBytes">Sum of their payloads.</param>
/// <param name="ReadBytes">Bytes that the measurement has read.</param>
internal readonly record struct BacklogSize(long PayloadBytes, long ReadBytes)
{
    // In the order in which events move, so that a measurement misses none.
    private static readonly EventState[] States =
    [
        EventState.Delayed,
        EventState.Ready,
        EventState.Due,
    ];

    /// <summary>Reads all waiting work of an app in the node's partitions.</summary>
    public static async Task<BacklogSize> MeasureAsync(
        IStorageEngine engine,
        BackgroundTasks tasks,
        string app,
        CancellationToken ct
    )
    {
        var (payloads, read) = (0L, 0L);
        foreach (var partition in engine.Partitions)
        {
            await foreach (var item in ReadAsync(partition, new("", EventState.Outbox)))
            {
                Add(item.Target?.Partition.App == app ? PayloadOf(item) : 0, item.Record.Length);
            }
        }

        foreach (var partition in engine.PartitionsOf(app))
        {
            await foreach (var entry in TimerScan.ReadAsync(engine, partition, "timer/"))
            {
                Add(TimerRecord.Decode(entry.Value.Span)?.Payload.Length ?? 0, entry.Value.Length);
            }

            foreach (var state in States)
            {
                foreach (var function in await engine.ReadEventFunctionsAsync(partition, state, ct))
                {
                    await foreach (var item in ReadAsync(partition, new(function, state)))
                    {
                        Add(PayloadOf(item), item.Record.Length);
                    }
                }
            }
        }

        return new(payloads, read);

        void Add(long payload, int record)
        {
            ct.ThrowIfCancellationRequested();
            (payloads, read) = (payloads + payload, read + record);
        }

        IAsyncEnumerable<StoredEvent> ReadAsync(PartitionId partition, EventQuery query) =>
            new LayoutStore(partition.App, engine, tasks, ct)
                .EventsAsync(partition.Number, LayoutStore.PageMax, query)
                .SelectMany(page => page);

        static long PayloadOf(StoredEvent item) =>
            EventRecord.Decode(item.Record.Span) is { } record
                ? record.Payload.Length + record.ObjectBytes
                : 0;
    }
}
