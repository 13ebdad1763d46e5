using Npgsql;
using Waverless.Cluster;

namespace Waverless.Storage.Postgres.Connections;

/// <summary>The connections on which a node runs its own statements, by kind of work.</summary>
internal sealed class PostgresConnections : IAsyncDisposable
{
    /// <summary>Maximum number of connections of all kinds, including the one for <c>LISTEN</c>.</summary>
    public const int ConnectionsMax =
        CommitsMax + LeasesMax + 1 + ControlMax + CheckpointsMax + LoadsMax;

    private const int CommitsMax = 6;
    private const int LeasesMax = 2;
    private const int ControlMax = 2;
    private const int CheckpointsMax = 2;
    private const int LoadsMax = 6;

    public PostgresConnections(DataSources sources, ServerFacts server, string schema)
    {
        (Sources, Server, Schema) = (sources, server, schema);
        AfterFunction = SessionSettings.AfterFunction(server, schema);
        var settings = SessionSettings.OfNode(server, schema, isForCommits: false);

        // Without a reset, the application would receive connections with the node's settings.
        var hasSessions = !server.IsPooled && sources.IsResetting;
        int Share(int max) => Math.Clamp(max * sources.NodeShare / ConnectionsMax, 1, max);
        Commits = new(
            sources.Node,
            Share(CommitsMax),
            SessionSettings.OfNode(server, schema, isForCommits: true)
        )
        {
            // The resolver finds out whether an append without a response is stored.
            CanRepeat = false,
            IsKeeping = true,
            HasSessions = hasSessions,
        };
        Leases = new(sources.Node, Share(LeasesMax), settings)
        {
            IsKeeping = true,
            HasSessions = hasSessions,
        };
        Control = new(sources.Node, Share(ControlMax), settings);
        Checkpoints = new(sources.Node, Share(CheckpointsMax), settings);
        Loads = new(sources.Node, Share(LoadsMax), settings);
    }

    public DataSources Sources { get; }

    public ServerFacts Server { get; }

    /// <summary>Schema of the cluster's tables.</summary>
    public string Schema { get; }

    public ClusterDeadlines Deadlines => Sources.Deadlines;

    /// <summary>SQL that makes the database release a transaction's locks if this node freezes.</summary>
    public string LimitLocks =>
        field ??=
            $"SET LOCAL idle_in_transaction_session_timeout = '{Deadlines.IdleLockTimeout.TotalSeconds}s'";

    /// <inheritdoc cref="SessionSettings.AfterFunction"/>
    public SessionSettings AfterFunction { get; }

    public Log.ConfirmedRevisions Confirmed { get; } = new();

    /// <summary>Whether the node may keep a connection that waits for notifications.</summary>
    public bool CanListen => !Server.IsPooled && Sources.NodeShare >= 8;

    public ConnectionQuota Commits { get; }

    public ConnectionQuota Leases { get; }

    /// <summary>Connections for short statements other than commits and lease renewals.</summary>
    public ConnectionQuota Control { get; }

    public ConnectionQuota Checkpoints { get; }

    public ConnectionQuota Loads { get; }

    /// <summary>Runs short statements in one transaction. See <see cref="Session.ExecuteAsync"/>.</summary>
    /// <exception cref="Kv.StorageException">The database has failed or has not responded.</exception>
    public Task<int> ExecuteAsync(CancellationToken ct, params NpgsqlBatchCommand[] statements) =>
        Control.RunAsync(
            (session, ct) => session.ExecuteAsync(ct, statements),
            Deadlines.ControlTimeout,
            ct
        );

    /// <summary>Runs short queries in one transaction. See <see cref="Session.QueryAsync"/>.</summary>
    /// <exception cref="Kv.StorageException">The database has failed or has not responded.</exception>
    public Task<List<T>> QueryAsync<T>(
        Func<NpgsqlDataReader, T> convert,
        CancellationToken ct,
        params NpgsqlBatchCommand[] statements
    ) =>
        Control.RunAsync(
            (session, ct) => session.QueryAsync(convert, ct, statements),
            Deadlines.ControlTimeout,
            ct
        );

    /// <summary>Returns the connections that were kept to their pool.</summary>
    public async ValueTask DisposeAsync()
    {
        await Commits.DisposeAsync();
        await Leases.DisposeAsync();
    }
}
