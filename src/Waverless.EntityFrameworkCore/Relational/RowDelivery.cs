using Waverless.Diagnostics;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Workflows;

namespace Waverless.EntityFrameworkCore.Relational;

/// <summary>Moves the rows of the outbox to the store. Not thread-safe.</summary>
/// <remarks>
/// The commit of the messages also replaces <see cref="StoreRecords.Delivered"/>, if that record has not
/// changed since before the rows were listed. Each row is therefore delivered once, by any number of nodes.
/// </remarks>
internal sealed class RowDelivery(OutboxDatabase database, StoreRecords records, RowCleanup cleanup)
{
    private const int PageMax = 250;
    private const int PageBytesMax = 1024 * 1024;

    /// <summary>Bounds the record of delivered rows.</summary>
    private const int UndeletedMax = 4_000;

    // The reason for each order whose first row has failed.
    private readonly Dictionary<long, string> _held = [];
    private Dictionary<string, Ledger?> _apps = [];
    private HashSet<long> _foreign = [];
    private string? _abandoned;

    /// <summary>The rows of this store that the last round has not delivered.</summary>
    public RowHead[] Waiting { get; private set; } = [];

    /// <summary>Why rows remain. Null if none do.</summary>
    public string? Problem => _held.Values.FirstOrDefault() ?? _abandoned;

    /// <summary>Attempts to deliver all committed rows.</summary>
    /// <param name="retries">Whether to include the orders that have failed.</param>
    /// <param name="ct">Stops the delivery.</param>
    public async Task RunAsync(bool retries, CancellationToken ct)
    {
        if (retries)
        {
            _held.Clear();
        }

        ILookup<bool, RowHead> byOwner;
        HashSet<RowHead> waiting;
        do
        {
            byOwner = (await ListAsync(ct)).ToLookup(row =>
                _apps[row.App] is not { } known || known.Store == row.Store
            );
            waiting =
            [
                .. byOwner[true].Where(row => _apps[row.App]?.Tokens.Contains(row.Token) != true),
            ];
        } while (!await TryDeliverAsync([.. byOwner[true].Where(waiting.Contains)], waiting, ct));

        Waiting = [.. waiting];
        if (retries)
        {
            _abandoned = byOwner[false].FirstOrDefault(row => _foreign.Contains(row.Token))
                is { } row
                ? await DescribeAbandonedAsync(row, ct)
                : null;
            _foreign = [.. byOwner[false].Select(one => one.Token)];
        }
    }

    private async Task<string> DescribeAbandonedAsync(RowHead row, CancellationToken ct)
    {
        var table = database.Outbox.Table;
        var fix = records.Node.Commits.Catalog.Apps.ContainsKey(row.App)
            ? table.Translate("UPDATE [] SET [Store] = ")
                + await records.EnsureIdAsync(row.App, StoreRecords.Store, ct)
            : table.Translate("DELETE FROM []");
        return $"a message to '{row.Target}' belongs to another data folder. Start the host of that folder. "
            + $"If the folder is lost, run: {fix} {table.Translate("WHERE [Store]")} = {row.Store}";
    }

    /// <summary>Reads the records of the apps, and afterwards their rows.</summary>
    private async Task<List<RowHead>> ListAsync(CancellationToken ct)
    {
        while (true)
        {
            var (apps, failures) = (
                new Dictionary<string, Ledger?>(),
                new Dictionary<string, string>()
            );
            foreach (var app in _apps.Keys)
            {
                try
                {
                    var (tokens, revision) = await records.ReadAsync(
                        records.FirstOf(app),
                        StoreRecords.Delivered,
                        ct
                    );
                    apps[app] = new(
                        await records.FindIdAsync(app, StoreRecords.Store, ct),
                        [.. tokens]
                    )
                    {
                        Revision = revision,
                    };
                }
                catch (StorageException failure)
                {
                    (apps[app], failures[app]) = (null, failure.Message);
                }
            }

            _apps = apps;
            var rows = await database.ReadAsync(on => database.Outbox.ListAsync(on, ct), ct);
            var known = apps.Count;
            rows.ForEach(row => apps.TryAdd(row.App, null));
            if (apps.Count > known)
            {
                continue;
            }

            foreach (var row in rows)
            {
                if (apps[row.App] is not { } ledger)
                {
                    Hold(row, failures[row.App]);
                }
                else if (ledger.Tokens.Contains(row.Token))
                {
                    cleanup.OnDelivered(row);
                }
            }

            return rows;
        }
    }

    /// <summary>Returns false if another node has delivered rows meanwhile.</summary>
    private async Task<bool> TryDeliverAsync(
        RowHead[] rows,
        HashSet<RowHead> waiting,
        CancellationToken ct
    )
    {
        for (var next = 0; next < rows.Length; )
        {
            var (page, bytes) = (new List<RowHead>(), 0);
            for (
                var app = rows[next].App;
                next < rows.Length
                    && rows[next].App == app
                    && page.Count < PageMax
                    && bytes < PageBytesMax;
                next++
            )
            {
                if (!_held.ContainsKey(rows[next].Order))
                {
                    page.Add(rows[next]);
                    bytes += rows[next].Size;
                }
            }

            if (page.Count > 0 && !await TrySendAsync(await LoadAsync(page, ct), waiting, ct))
            {
                return false;
            }
        }

        return true;
    }

    private async Task<Loaded[]> LoadAsync(List<RowHead> page, CancellationToken ct)
    {
        var found = await database.ReadAsync(on => database.Outbox.LoadAsync(on, page, ct), ct);
        var commits = records.Node.Commits;
        return
        [
            .. page.Where(row => found.ContainsKey(row.Token))
                .Select(row => Bind(row, found[row.Token]?.Message)),
        ];

        Loaded Bind(RowHead row, Message? message)
        {
            if (message is null)
            {
                return new(row, null, "The row is damaged, or needs a later version of Waverless.");
            }

            message = message with
            {
                Sender = new(commits.Contexts.WithFormat(message.Sender!.Value)),
            };
            message = commits
                .Binder.Bind(commits.Catalog, row.App, new(), new() { Messages = [message] })
                .Messages![0];
            return new(
                row,
                message,
                commits.ChangingGateOf(row.App) is { IsOpen: false }
                    ? $"The app '{row.App}' is being repartitioned."
                    : commits.Check(row.App, message)?.Reason
            );
        }
    }

    private async Task<bool> TrySendAsync(
        Loaded[] rows,
        HashSet<RowHead> waiting,
        CancellationToken ct
    )
    {
        rows = Array.FindAll(rows, one => !_held.ContainsKey(one.Row.Order));
        if (rows is [])
        {
            return true;
        }

        // The sender has already combined restarts with their events, and a commit would do so again.
        var refusal = Array.Find(rows, one => one.Refusal is not null)?.Refusal;
        if (
            refusal is null
            && !rows.GroupBy(one => one.Row.Order)
                .Any(order =>
                    order.SkipLast(1).Any(one => WorkflowInput.IsStartIn(one.Message!.Request.Span))
                )
        )
        {
            var result = await CommitAsync(rows, ct);
            if (result.IsCommitted)
            {
                waiting.ExceptWith(rows.Select(one => one.Row));
                return true;
            }

            if (result is { Status: CommitStatus.ConditionFailed, FailedCondition: 0 })
            {
                return false;
            }

            refusal = result.Reason ?? "The store has not confirmed the commit.";
            if (
                result.Rejection is CommitRejection.Unavailable or CommitRejection.StorageFull
                || result.Status == CommitStatus.Unknown
            )
            {
                Array.ForEach(rows, one => Hold(one.Row, refusal));
                return true;
            }
        }

        if (rows is [var only])
        {
            Hold(only.Row, refusal!);
            return true;
        }

        return await TrySendAsync(rows[..(rows.Length / 2)], waiting, ct)
            && await TrySendAsync(rows[(rows.Length / 2)..], waiting, ct);
    }

    private async Task<CommitResult> CommitAsync(Loaded[] rows, CancellationToken ct)
    {
        if (cleanup.DeliveredCount >= UndeletedMax)
        {
            await cleanup.DeleteDeliveredAsync(ct);
        }

        var (app, commit) = (rows[0].Row.App, new Commit());
        var ledger = _apps[app]!;
        KvKey key = StoreRecords.Delivered;
        if (ledger.Revision == 0)
        {
            commit.RequireAbsent(key.Span, KeyArea.System);
        }
        else
        {
            commit.RequireRevision(key.Span, ledger.Revision, KeyArea.System);
        }

        ledger.Tokens.RemoveWhere(token => !cleanup.Contains(token));
        StoreRecords.Put(commit, key, [.. ledger.Tokens, .. rows.Select(one => one.Row.Token)]);
        Failpoints.Hit(Failpoint.RowsListed);
        var result = await records.Node.Commits.CommitAsync(
            app,
            records.FirstOf(app),
            commit,
            new() { Messages = [.. rows.Select(one => one.Message!)] },
            ct
        );
        Failpoints.Hit(Failpoint.RowsDelivered);
        if (result.IsCommitted)
        {
            ledger.Revision = result.Revision.Number;
            ledger.Tokens.UnionWith(rows.Select(one => one.Row.Token));
            Array.ForEach(rows, one => cleanup.OnDelivered(one.Row));
        }

        return result;
    }

    private void Hold(RowHead row, string reason) =>
        _held.TryAdd(row.Order, $"a message to '{row.Target}' is waiting. {reason}");

    private sealed record Loaded(RowHead Row, Message? Message, string? Refusal);

    /// <summary>The identity of an app, and its record of delivered rows.</summary>
    private sealed record Ledger(long? Store, HashSet<long> Tokens)
    {
        public ulong Revision { get; set; }
    }
}
