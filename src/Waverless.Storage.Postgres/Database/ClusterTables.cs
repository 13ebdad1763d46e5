using Npgsql;
using Waverless.Hosting.Cluster;
using Waverless.Storage.Postgres.Connections;
using Waverless.Transport.Identity;

namespace Waverless.Storage.Postgres.Database;

/// <summary>The tables of a cluster, as a starting host or a tool has found them.</summary>
internal sealed record ClusterTables
{
    private const string DefaultName = "waverless";

    public required string Name { get; init; }

    /// <summary>Object id of <c>wv_cluster</c>. It changes when a dump is restored over the tables.</summary>
    public long Table { get; private init; }

    /// <inheritdoc cref="Origin.Since"/>
    public long Since { get; private init; }

    /// <inheritdoc cref="Origin.Restore"/>
    public long Restore { get; private init; }

    /// <summary>Whether this call has created the cluster.</summary>
    public bool IsNew { get; private init; }

    /// <summary>Whether this call has found a restored copy and started a new history.</summary>
    public bool IsRestored { get; private init; }

    /// <summary>The format from which this call has converted the tables. Null if it has not.</summary>
    public int? ConvertedFormat { get; private init; }

    /// <summary>Finds the schema of the tables, and returns connections that use it.</summary>
    /// <param name="sources">The pools.</param>
    /// <param name="schema">The configured schema. Null to use the search path.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="ClusterSetupException">The schema cannot be determined.</exception>
    /// <exception cref="Kv.StorageException">The database cannot be used.</exception>
    public static async Task<PostgresConnections> ConnectAsync(
        DataSources sources,
        string? schema,
        CancellationToken ct
    )
    {
        await using var plain = new ConnectionQuota(
            sources.Node,
            1,
            SessionSettings.WithoutTimeout
        );
        return await plain.RunAsync(
            async (session, ct) =>
            {
                var server = await ServerFacts.ReadAsync(session, ct);

                // A pooler may drop the search path of the connection string.
                var path = sources.Settings.SearchPath is { Length: > 0 } given
                    ? given
                    : server.SearchPath;
                var chosen = await SchemaChoice.ChooseAsync(session, schema, path, server.User, ct);
                return new PostgresConnections(sources, server, chosen);
            },
            // Long enough for a database that starts on demand.
            2 * sources.Deadlines.ControlTimeout,
            ct
        );
    }

    /// <summary>Returns whether the tables exist.</summary>
    public static async Task<bool> ExistAsync(
        PostgresConnections connections,
        CancellationToken ct
    ) => (await connections.QueryAsync(row => row.GetBoolean(1), ct, Exists(connections)))[0];

    /// <summary>Opens the tables. Creates missing tables, and converts those of an earlier format.</summary>
    /// <param name="connections">Connections to the database.</param>
    /// <param name="name">The configured name of the cluster. Null to accept any name.</param>
    /// <param name="isRestored">Whether to treat the tables as restored even if they do not look so.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="ClusterSetupException">
    /// The tables cannot be created or converted, have a newer format, or belong to another cluster.
    /// </exception>
    /// <exception cref="Kv.StorageException">The database cannot be used.</exception>
    public static async Task<ClusterTables> OpenAsync(
        PostgresConnections connections,
        string? name,
        bool isRestored,
        CancellationToken ct
    )
    {
        var timeout = connections.Deadlines.ControlTimeout;
        var system = await connections.Control.RunAsync(Origin.ReadSystemAsync, timeout, ct);
        return await connections.Control.RunAsync(
            async (session, ct) =>
            {
                await using var transaction = await session.BeginAsync(ct);
                await session.ExecuteAsync(ct, Lock());
                await CreateAsync(session, connections, ct);
                var (tables, format) = await ReadOrAddAsync(session, name, ct);
                await CopiedTables.CompleteAsync(session, connections.Schema, !tables.IsNew, ct);
                tables = await tables.CheckOriginAsync(session, system, isRestored, ct);
                tables = await tables.CheckNameAsync(session, connections, name, ct);
                if (format < Schema.Format)
                {
                    await EarlierFormats.ConvertAsync(session, format, ct);
                    tables = tables with { ConvertedFormat = format };
                }

                await transaction.CommitAsync(ct);
                return tables;
            },
            timeout,
            ct
        );
    }

    /// <summary>Returns a statement that delays other starting hosts until the transaction ends.</summary>
    public static NpgsqlBatchCommand Lock() =>
        Statement.Of("SELECT pg_advisory_xact_lock($1)").With(Schema.CreationLock);

    private static NpgsqlBatchCommand Exists(PostgresConnections connections) =>
        Statement.Of(Schema.Exists).With(connections.Schema);

    // The CREATE statements would wait for all running commits, even if there is nothing to create.
    private static async Task CreateAsync(
        Session session,
        PostgresConnections connections,
        CancellationToken ct
    )
    {
        var found = await session.QueryAsync(
            row =>
                (
                    HasSchema: row.GetBoolean(0),
                    HasTables: row.GetBoolean(1),
                    IsUsable: row.GetBoolean(2)
                ),
            ct,
            Exists(connections)
        );
        var (schema, user) = (
            Statement.Quote(connections.Schema),
            Statement.Quote(connections.Server.User)
        );
        ClusterSetupException Denied(string what, string fix, Exception? cause) =>
            new(
                $"The role {user} may not {what} the schema {schema} of the database "
                    + $"'{connections.Server.Database}'. Run '{fix}', or set "
                    + "'Waverless:Postgres:Schema' to a schema that the role owns.",
                cause
            );
        var grant = $"GRANT USAGE, CREATE ON SCHEMA {schema} TO {user}";
        if (found[0] is { HasSchema: true, IsUsable: false })
        {
            throw Denied("use", grant, null);
        }

        if (found[0].HasTables)
        {
            return;
        }

        try
        {
            var create = found[0].HasSchema
                ? Schema.Create
                : Schema.Create.Prepend($"CREATE SCHEMA {schema}");
            var lz4 = await session.QueryAsync(_ => true, ct, Statement.Of(Schema.HasLz4));
            create = lz4.Count > 0 ? create.Concat(Schema.UseLz4) : create;
            await session.ExecuteAsync(ct, [.. create.Select(Statement.Of)]);
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            throw found[0].HasSchema
                ? Denied("create tables in", grant, e)
                : Denied("create", $"CREATE SCHEMA {schema} AUTHORIZATION {user}", e);
        }
    }

    private static async Task<(ClusterTables Tables, int Format)> ReadOrAddAsync(
        Session session,
        string? name,
        CancellationToken ct
    )
    {
        var rows = await session.QueryAsync(
            row => (Format: row.GetInt32(0), Name: row.GetString(1)),
            ct,
            Statement.Of(ClusterStatements.Read)
        );
        if (rows is [var stored])
        {
            return stored.Format <= Schema.ObjectsFormat
                ? (new ClusterTables { Name = stored.Name }, stored.Format)
                : throw new ClusterSetupException(
                    $"The database tables have format {stored.Format}; expected at most "
                        + $"{Schema.ObjectsFormat}. A newer version of Waverless created them. Run that "
                        + "version or a later one."
                );
        }

        name ??= DefaultName;
        await session.ExecuteAsync(
            ct,
            Statement.Of(ClusterStatements.Add).With(Schema.Format).With(name)
        );
        return (new ClusterTables { Name = name, IsNew = true }, Schema.Format);
    }

    private async Task<ClusterTables> CheckOriginAsync(
        Session session,
        long system,
        bool isRestored,
        CancellationToken ct
    )
    {
        var (current, stored, isCopy) = await Origin.ReadAsync(session, system, ct);
        var origin = current with
        {
            Since = stored?.Since ?? current.Since,
            Restore = stored?.Restore ?? 0,
        };
        isRestored |= isCopy;
        if (isRestored)
        {
            origin = origin with { Restore = Random.Shared.NextInt64(1, long.MaxValue) };
            await CopiedTables.SkipNodeIdsAsync(session, ct);
            await session.ExecuteAsync(
                ct,
                [.. ClusterStatements.BeginHistory.Select(Statement.Of)]
            );
        }

        // Written at each start, so that it follows pg_upgrade and tools that rewrite tables.
        await session.ExecuteAsync(ct, origin.ToStatement());
        return this with
        {
            Table = origin.Table,
            Since = origin.Since,
            Restore = origin.Restore,
            IsRestored = isRestored,
        };
    }

    private async Task<ClusterTables> CheckNameAsync(
        Session session,
        PostgresConnections connections,
        string? name,
        CancellationToken ct
    )
    {
        if (name is not null && !ClusterName.IsValid(name))
        {
            throw new ClusterSetupException(
                $"'Waverless:ClusterName' is '{name}'; expected 1 to {ClusterName.CharsMax} lower-case "
                    + "letters, digits, '-' or '.'."
            );
        }

        if (name is null || name == Name)
        {
            return this;
        }

        if (await session.ExecuteAsync(ct, Statement.Of(ClusterStatements.Rename).With(name)) == 1)
        {
            return this with { Name = name };
        }

        return await ClusterAlias.OfName(name).ExistsAsync(session, connections.Schema, ct)
            ? this
            : throw new ClusterSetupException(
                $"'Waverless:ClusterName' is '{name}', but the schema '{connections.Schema}' of the database "
                    + $"'{connections.Server.Database}' belongs to the cluster '{Name}'. Give each "
                    + "application its own schema with 'Waverless:Postgres:Schema'. To join this "
                    + $"cluster, set 'Waverless:ClusterName' to '{Name}'."
            );
    }
}
