using Npgsql;
using Waverless.Hosting.Cluster;
using Waverless.Storage.Postgres.Connections;
using Waverless.Storage.Postgres.Log;

namespace Waverless.Storage.Postgres.Tables;

/// <summary>Creates and registers entity tables.</summary>
internal static class TableSchema
{
    /// <summary>Allows the current transaction to write to entity tables.</summary>
    public const string AllowWrites = "set_config('waverless.writer', 'on', true)";

    /// <summary>Key of the advisory lock that the writers of the table $1 share.</summary>
    public const string LockKey = "hashtextextended(current_schema() || '.' || $1, 0)";

    private const string HasRegistry = "to_regclass('wv_entity_table') IS NOT NULL";

    private const string Survey = $"""
        SELECT {HasRegistry}, to_regclass(quote_ident($1)) IS NOT NULL, EXISTS (
            SELECT FROM pg_trigger WHERE tgrelid = to_regclass(quote_ident($1)) AND tgname = 'wv_read_only'
        )
        """;

    // A position is ahead of its partition if a dump without the entity tables was restored.
    private const string ReadEntry = """
        SELECT app, pattern, hidden, EXISTS (
            SELECT FROM wv_entity_position s WHERE s.name = t.name AND NOT EXISTS (
                SELECT FROM wv_partition p
                WHERE p.app = t.app AND p.number = s.partition AND p.epoch >= s.epoch
            )
        )
        FROM wv_entity_table t WHERE name = $1
        """;

    private const string WriteEntry = """
        INSERT INTO wv_entity_table (name, app, pattern, hidden) VALUES ($1, $2, $3, $4)
        ON CONFLICT (name) DO UPDATE SET app = $2, pattern = $3, hidden = $4
        """;

    private static readonly string[] CreateRegistry =
    [
        """
            CREATE TABLE wv_entity_table (
                name text PRIMARY KEY, app text NOT NULL, pattern text NOT NULL, hidden text[] NOT NULL
            )
            """,
        """
            CREATE TABLE wv_entity_position (
                name text,
                partition integer,
                epoch bigint NOT NULL DEFAULT 0,
                stamp bigint NOT NULL DEFAULT 0,
                revision bigint NOT NULL DEFAULT 0,
                is_complete boolean NOT NULL DEFAULT false,
                as_of timestamptz NOT NULL DEFAULT now(),
                PRIMARY KEY (name, partition)
            ) WITH (fillfactor = 50)
            """,
        """
            CREATE OR REPLACE FUNCTION wv_read_only() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                RAISE 'The table % is a read-only copy of entities. Change the entities in their app.',
                    TG_TABLE_NAME USING ERRCODE = 'feature_not_supported';
            END $$
            """,
            // A view that depends on the cluster's tables would block the restore of an older dump.
            $"""
            CREATE OR REPLACE FUNCTION wv_entity_status()
            RETURNS TABLE (name text, app text, is_complete boolean, lag interval)
            LANGUAGE sql STABLE SECURITY DEFINER SET search_path FROM CURRENT AS $$
                SELECT t.name, t.app, bool_and(p.id IS NULL OR (s.is_complete AND s.epoch = p.epoch) IS TRUE),
                    coalesce(max(clock_timestamp() - s.as_of) FILTER (
                        WHERE NOT s.is_complete OR s.revision < {LogStatements.Head}
                    ), '0')
                FROM wv_entity_table t LEFT JOIN wv_partition p ON p.app = t.app
                LEFT JOIN wv_entity_position s ON s.name = t.name AND s.partition = p.number
                WHERE to_regclass(quote_ident(t.name)) IS NOT NULL GROUP BY t.name
            $$
            """,
        "CREATE OR REPLACE VIEW wv_entity_status AS SELECT * FROM wv_entity_status()",
    ];

    /// <summary>Returns the existing tables of an app, whichever host has declared them.</summary>
    public static async Task<List<string>> FindAsync(
        Session session,
        string app,
        CancellationToken ct
    )
    {
        const string Sql = """
            SELECT name FROM wv_entity_table JOIN pg_trigger ON tgrelid = to_regclass(quote_ident(name))
            WHERE app = $1 AND tgname = 'wv_read_only'
            """;
        return
            await session.QueryAsync(
                row => row.GetBoolean(0),
                ct,
                Statement.Of($"SELECT {HasRegistry}")
            )
                is [true]
            ? await session.QueryAsync(row => row.GetString(0), ct, Statement.Of(Sql).With(app))
            : [];
    }

    /// <summary>Creates and registers a table. Returns the names that the table hides.</summary>
    /// <exception cref="ClusterSetupException">The name is taken, or the role lacks a right.</exception>
    public static Task<string[]> OpenAsync(PostgresConnections connections, EntityTable table) =>
        connections.Loads.RunAsync(
            async (session, ct) =>
            {
                await using var transaction = await session.BeginAsync(ct);
                var isNew = await CreateAsync(session, connections, table, ct);
                var hidden = await RegisterAsync(session, table, isNew, ct);
                await transaction.CommitAsync(ct);
                return hidden;
            },
            Timeout.InfiniteTimeSpan,
            CancellationToken.None
        );

    private static string[] CreateTable(string quoted) =>
        [
            $"""
                CREATE TABLE {quoted} (
                    tenant text NOT NULL,
                    key text NOT NULL,
                    revision bigint NOT NULL,
                    data jsonb,
                    expires_at timestamptz,
                    problem text,
                    wv_partition integer,
                    wv_key bytea,
                    wv_hash bigint NOT NULL,
                    PRIMARY KEY (wv_partition, wv_key)
                )
                """,
            $"""
                CREATE TRIGGER wv_read_only BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON {quoted}
                WHEN (current_setting('waverless.writer', true) IS DISTINCT FROM 'on')
                EXECUTE FUNCTION wv_read_only()
                """,
        ];

    private static async Task<bool> CreateAsync(
        Session session,
        PostgresConnections connections,
        EntityTable table,
        CancellationToken ct
    )
    {
        var found = await session.QueryAsync(
            row => (row.GetBoolean(0), row.GetBoolean(1), row.GetBoolean(2)),
            ct,
            Statement.Of($"SELECT pg_advisory_xact_lock({LockKey})").With("wv_entity_table"),
            Statement.Of(Survey).With(table.Name)
        );
        var (hasRegistry, exists, isEntityTable) = found[0];
        if (exists && !isEntityTable)
        {
            throw Taken(table, "is not an entity table");
        }

        var name = Statement.Quote(table.Name);
        string[] create =
        [
            .. hasRegistry ? [] : CreateRegistry,
            .. exists ? [] : CreateTable(name),
        ];
        try
        {
            if (create is not [])
            {
                await session.ExecuteAsync(ct, Array.ConvertAll(create, Statement.Of));
            }

            return !exists;
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            var schema = Statement.Quote(connections.Schema);
            var user = Statement.Quote(connections.Server.User);
            throw new ClusterSetupException(
                $"The role {user} may not create the table {name} for {table.Kind.Name}. Run 'GRANT CREATE "
                    + $"ON SCHEMA {schema} TO {user}', or run this script as the owner of the tables:\n"
                    + $"SET search_path = {schema}, pg_temp;\n{string.Join(";\n", create)};\n"
                    + $"GRANT SELECT, INSERT, UPDATE, DELETE ON {name}, wv_entity_table, wv_entity_position, "
                    + $"wv_entity_status TO {user};",
                e
            );
        }
    }

    private static async Task<string[]> RegisterAsync(
        Session session,
        EntityTable table,
        bool isNew,
        CancellationToken ct
    )
    {
        var entries = await session.QueryAsync(
            row =>
                (
                    row.GetString(0),
                    row.GetString(1),
                    row.GetFieldValue<string[]>(2),
                    row.GetBoolean(3)
                ),
            ct,
            Statement.Of(ReadEntry).With(table.Name)
        );
        string[] hidden = [.. table.Hidden];
        if (!isNew && entries is [var (app, pattern, before, isAhead)])
        {
            // Existing queries would silently miss rows of the other form.
            if (
                app == table.App
                && pattern == (table with { HasEnumNames = !table.HasEnumNames }).RegisteredPattern
            )
            {
                throw Taken(table, $"stores enums as {(table.HasEnumNames ? "numbers" : "names")}");
            }

            if (app != table.App || pattern != table.RegisteredPattern)
            {
                throw Taken(table, $"contains the keys '{pattern}' of app '{app}'");
            }

            // A host with older code must not reveal a member that newer code has marked.
            hidden = [.. before.Union(hidden)];
            if (!isAhead && hidden.Length == before.Length)
            {
                return hidden;
            }
        }

        // Without their positions, all owners read the hidden names again and refill the table.
        await session.ExecuteAsync(
            ct,
            Statement.Of($"SELECT pg_advisory_xact_lock({LockKey})").With(table.Name),
            Statement.Of($"SELECT {AllowWrites}"),
            Statement
                .Of(WriteEntry)
                .With(table.Name)
                .With(table.App)
                .With(table.RegisteredPattern)
                .With(hidden),
            Statement.Of("DELETE FROM wv_entity_position WHERE name = $1").With(table.Name),
            Statement.Of($"DELETE FROM {Statement.Quote(table.Name)}")
        );
        return hidden;
    }

    private static ClusterSetupException Taken(EntityTable table, string reason) =>
        new(
            $"The table '{table.Name}' exists and {reason}. Pass another name to "
                + $"AddEntityTable<{table.Kind.Name}>, or drop the table."
        );
}
