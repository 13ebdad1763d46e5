using System.Data;
using System.Data.Common;
using Waverless.Nodes;
using Waverless.Sql;
using Waverless.Storage.Postgres.Sending;

namespace Waverless.EntityFrameworkCore.Relational;

/// <summary>Tracks this host's transactions with rows in the outbox, by their objects. Thread-safe.</summary>
internal sealed class RowSends(RowDelivery delivery, StoreRecords records)
    : IRelayedOutbox,
        IDisposable
{
    private readonly Lock _gate = new();
    private readonly List<Sending> _sending = [];

    public OutboxRelay Relay =>
        field ?? LazyInitializer.EnsureInitialized(ref field, () => new(this));

    public Node Node => records.Node;

    public bool HasSends => _sending.Count > 0;

    public bool IsShared => true;

    public bool HasCostlyRetries => delivery.Waiting is not [];

    public int WatchIntervalMinMs => 1;

    public string? Problem => delivery.Problem;

    public bool IsSending(long subject)
    {
        lock (_gate)
        {
            return _sending.Exists(one => one.Subjects.Contains(subject));
        }
    }

    /// <summary>Returns whether an open transaction has inserted a row.</summary>
    public bool HasSent(HostConnection on, long token)
    {
        lock (_gate)
        {
            return Find(on)?.Tokens.Contains(token) == true;
        }
    }

    /// <summary>Delivers rows as soon as their transaction has ended.</summary>
    public void Watch(HostConnection on, List<RowHead> rows)
    {
        lock (_gate)
        {
            if (Find(on) is not { } sending)
            {
                sending = new(on);
                _sending.Add(sending);
            }

            sending.Tokens.UnionWith(rows.Select(row => row.Token));
            sending.Subjects.UnionWith(rows.SelectMany(row => (long[])[row.Order, row.Job]));
        }

        Relay.RecordSend();
        Relay.Wake();
    }

    public Task WaitUntilReadyAsync(CancellationToken ct) =>
        Node.Readiness.EnsureOpen().WaitAsync(ct);

    public async Task DeliverAsync(bool isRequested, bool retries, CancellationToken ct)
    {
        HashSet<Sending> ended;
        lock (_gate)
        {
            ended = [.. _sending.Where(one => one.HasEnded())];
        }

        if (isRequested || ended.Count > 0)
        {
            await delivery.RunAsync(retries, ct);
        }

        lock (_gate)
        {
            _sending.RemoveAll(ended.Contains);
        }
    }

    public string Describe(Exception failure) =>
        failure is DbException
            ? $"{failure.Message} Check that the database is available, "
                + "and has the tables of AddWaverlessTables."
            : failure.Message;

    public void Dispose() => Relay.Dispose();

    private Sending? Find(HostConnection on) =>
        _sending.FindLast(one => Equals(one.Transaction, on.Transaction) && !one.HasEnded());

    /// <summary>A transaction whose rows have had no delivery attempt.</summary>
    private sealed class Sending
    {
        private readonly HostConnection _on;
        private readonly NamedTransaction? _local;
        private volatile bool _hasEnded;

        public Sending(HostConnection on)
        {
            _on = on;
            _hasEnded = on.Transaction is null;
            _local = on.Transaction is DbTransaction local ? new(local) : null;
            (on.Transaction as System.Transactions.Transaction)?.TransactionCompleted += (_, _) =>
                _hasEnded = true;
        }

        public object? Transaction => _on.Transaction;

        public HashSet<long> Tokens { get; } = [];

        public HashSet<long> Subjects { get; } = [];

        public bool HasEnded()
        {
            if (
                !_hasEnded
                && _local is not null
                && (
                    _on.Connection.State is ConnectionState.Closed or ConnectionState.Broken
                    || _local.Identity is null
                )
            )
            {
                _hasEnded = true;
            }

            return _hasEnded;
        }
    }
}
