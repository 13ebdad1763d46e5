using System.Buffers;
using System.Collections.Concurrent;
using System.Data;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Sql;
using Waverless.Storage.Postgres.Sql;
using Waverless.Workflows;

namespace Waverless.Storage.Postgres.Sending;

/// <summary>Moves rows of the outbox to their partitions, one page at a time.</summary>
/// <remarks>
/// The deletion of the rows is the SQL of the commit that adds their messages, so each row is delivered
/// exactly once. The row locks keep hosts from overtaking each other.
/// </remarks>
internal sealed class OutboxDelivery(Node node, OutboxTable table, FunctionConnections connections)
{
    private const int ConnectionsMax = 4;

    /// <summary>Time after which the other partitions continue without one that does not respond.</summary>
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<PartitionId, Task> _probes = new();
    private readonly ConcurrentDictionary<long, (OutboxRow Row, string Reason)> _failed = new();

    /// <summary>Returns the first row of each order that was not delivered, with the reason.</summary>
    public async Task<ICollection<(OutboxRow Row, string Reason)>> DeliverAsync(
        List<OutboxRow> page,
        CancellationToken ct
    )
    {
        _failed.Clear();
        using var free = new SemaphoreSlim(ConnectionsMax);
        var partitions = page.Select(Bind)
            .OfType<OutboxRow>()
            .ToLookup(row => row.Entry!.Message.PartitionIn(node.Commits.Catalog, row.Entry.App));
        await Task.WhenAll(partitions.Select(DeliverToAsync));
        return _failed.Values;

        async Task DeliverToAsync(IGrouping<PartitionId, OutboxRow> rows)
        {
            if (await ProbeAsync(rows.Key, ct) is { } reason)
            {
                Fail(rows, reason);
                return;
            }

            await free.WaitAsync(ct);
            try
            {
                for (OutboxRow[] rest = [.. rows]; rest is [var first, ..]; )
                {
                    // The start of a workflow has conditions, and so needs a commit of its own.
                    var count = Math.Max(
                        1,
                        rest.TakeWhile(row => !IsStart(row) && row.Entry!.App == first.Entry!.App)
                            .Count()
                    );
                    await SendAsync(rows.Key, rest[..count], ct);
                    rest = rest[count..];
                }
            }
            finally
            {
                free.Release();
            }
        }
    }

    private static bool IsStart(OutboxRow row) =>
        WorkflowInput.IsStartIn(row.Entry!.Message.Request.Span);

    /// <summary>Returns whether a part of the rows could be accepted after a rejection of all.</summary>
    private static bool MayDiffer(OutboxRow[] rows, CommitResult result) =>
        result.Rejection switch
        {
            CommitRejection.Overloaded or CommitRejection.QuotaExceeded => rows.Select(row =>
                    row.Entry!.Message
                )
                .DistinctBy(one =>
                    (
                        one.Target,
                        one.Options.IsDeferred,
                        one.FairnessKeyWith(one.Sender!.Value.FairnessKey)
                    )
                )
                .Skip(1)
                .Any(),
            CommitRejection.TooLarge
            or CommitRejection.Malformed
            or CommitRejection.NotDeliverable
            or CommitRejection.IdempotencyKeyReused => rows.Length > 1,
            _ => false,
        };

    private void Fail(IEnumerable<OutboxRow> rows, string reason)
    {
        foreach (var row in rows)
        {
            _failed.AddOrUpdate(
                row.Order,
                (row, reason),
                (_, known) => row.IsBefore(known.Row.Key) ? (row, reason) : known
            );
        }
    }

    /// <summary>Returns the row with its partition key. Null if this node would reject it.</summary>
    private OutboxRow? Bind(OutboxRow row)
    {
        if (row.Entry is not var (app, message))
        {
            Fail([row], "The row is damaged, or needs a later version of Waverless.");
            return null;
        }

        var commits = node.Commits;
        var bound = commits.Binder.Bind(
            commits.Catalog,
            app,
            new(),
            new() { Messages = [message] }
        );
        var entry = new OutboxEntry(app, bound.Messages![0]);
        if (commits.Check(entry.App, entry.Message) is { } refused)
        {
            Fail([row], refused.Reason!);
            return null;
        }

        return row with
        {
            Entry = entry,
        };
    }

    /// <summary>Returns why a commit would wait for its partition, or null.</summary>
    private async Task<string?> ProbeAsync(PartitionId home, CancellationToken ct)
    {
        if (node.Commits.ChangingGateOf(home.App) is { IsOpen: false })
        {
            return $"The app '{home.App}' is being repartitioned.";
        }

        if (!_probes.TryGetValue(home, out var probe))
        {
            probe = _probes[home] = ReadAsync();
            await probe
                .WaitAsync(ProbeTimeout, ct)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return probe.IsCompleted && _probes.TryRemove(home, out _)
            ? probe.Exception?.GetBaseException().Message
            : $"{home} does not respond.";

        async Task ReadAsync() =>
            await node.Commits.Engine.GetAsync(
                home,
                "outbox",
                ReadOptions.System,
                new ArrayBufferWriter<byte>(),
                ct
            );
    }

    private async Task SendAsync(PartitionId home, OutboxRow[] rows, CancellationToken ct)
    {
        rows = Array.FindAll(
            rows,
            row => !_failed.TryGetValue(row.Order, out var first) || row.IsBefore(first.Row.Key)
        );
        try
        {
            await (rows is [] ? Task.CompletedTask : CommitAsync(home, rows, ct));
        }
        catch (KvWriteException e) when (MayDiffer(rows, e.Result))
        {
            await SendAsync(home, rows[..(rows.Length / 2)], ct);
            await SendAsync(home, rows[(rows.Length / 2)..], ct);
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            // If the outcome is unknown, the retry finds the rows only if nothing was committed.
            Fail(rows, e.Message);
        }
    }

    private async Task CommitAsync(PartitionId home, OutboxRow[] rows, CancellationToken ct)
    {
        // Functions can wait for a delivery while they hold connections, like callers.
        var slot = new ConnectionSlot(new("", "outbox", Level: 1))
        {
            Isolation = IsolationLevel.ReadCommitted,
        };
        var connection = connections.Node.Sources.Functions.CreateConnection();
        await connections.OpenAsync(slot, connection, ct);
        FunctionTransaction? shared = null;
        try
        {
            var transaction = connections.Marks.Begin(slot, IsolationLevel.ReadCommitted);
            shared = new(slot, transaction, connections, new("", "outbox"), home)
            {
                IsIndependent = !IsStart(rows[0]),
            };
            if (
                await table.TakeAsync(connection, rows, ct) is [_, ..] taken
                && await shared.CompleteAsync()
            )
            {
                await AddAsync(home, taken, shared, ct);
            }

            if (shared.Failure is { } failure)
            {
                throw new StorageException(StorageError.Unavailable, failure.Reason);
            }
        }
        finally
        {
            shared?.Dispose();
            await (shared?.WhenIdle ?? Task.CompletedTask).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing
            );
            await connections.CloseAsync(slot);
        }
    }

    private async Task AddAsync(
        PartitionId home,
        OutboxRow[] rows,
        FunctionTransaction shared,
        CancellationToken ct
    )
    {
        var (app, first) = rows[0].Entry!;
        if (!IsStart(rows[0]))
        {
            var origin = new CommitOrigin
            {
                Messages = [.. rows.Select(row => row.Entry!.Message)],
            };
            var result = await node.Commits.CommitAsync(
                app,
                home,
                new() { Transaction = shared },
                origin,
                ct
            );
            if (!result.IsCommitted)
            {
                throw new KvWriteException(result);
            }
        }
        else if (
            !await node.Workflows.Starter.BeginAsync(
                first,
                first.Sender!.Value,
                shared,
                mayQueue: true,
                ct
            )
        )
        {
            await shared.CommitAsync();
        }
    }
}
