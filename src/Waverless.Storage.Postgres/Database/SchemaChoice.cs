using System.Text;
using System.Text.RegularExpressions;
using Waverless.Compatibility;
using Waverless.Hosting.Cluster;
using Waverless.Storage.Postgres.Compatibility;
using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Database;

/// <summary>Determines the schema of a cluster's tables.</summary>
/// <remarks>
/// PostgreSQL skips the entries of a search path that do not exist. That would put a staging host
/// into the production cluster, or hide a cluster once a schema is created in front of it.
/// </remarks>
internal static partial class SchemaChoice
{
    private const string Setting = "'Waverless:Postgres:Schema'";
    private const string OwnSchema = "$user";
    private const int NameBytesMax = 63;

    private const string Describe = """
        SELECT n.nspname::text, c.oid IS NOT NULL,
            coalesce(pg_get_userbyid(c.relowner) = current_user, false),
            coalesce(has_table_privilege(c.oid, 'UPDATE'), false),
            has_schema_privilege(n.oid, 'CREATE') AND NOT has_database_privilege(current_database(), 'CREATE')
        FROM pg_namespace n
        LEFT JOIN pg_class c ON c.relnamespace = n.oid AND c.relname = 'wv_cluster'
        WHERE n.nspname = ANY($1) AND has_schema_privilege(n.oid, 'USAGE')
        """;

    /// <summary>Returns the schema, which may not exist yet, and a missing schema before it.</summary>
    /// <param name="session">A connection with the server's settings.</param>
    /// <param name="configured">The configured schema. Null to use the search path.</param>
    /// <param name="searchPath">The search path.</param>
    /// <param name="user">The current user.</param>
    /// <param name="behaviors">Behaviors of the host.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="ClusterSetupException">The name is invalid, or two schemas are possible.</exception>
    public static async Task<(string Name, string? Skipped)> ChooseAsync(
        Session session,
        string? configured,
        string searchPath,
        string user,
        Behaviors behaviors,
        CancellationToken ct
    )
    {
        if (!string.IsNullOrEmpty(configured))
        {
            return Encoding.UTF8.GetByteCount(configured) <= NameBytesMax
                ? (configured, null)
                : throw new ClusterSetupException(
                    $"{Setting} is '{configured}'; expected a name of at most {NameBytesMax} bytes."
                );
        }

        var entries = Parse(searchPath);
        string[] names = [.. entries.Select(entry => entry == OwnSchema ? user : entry)];
        var found = await session.QueryAsync(
            row => new Found(
                row.GetString(0),
                row.GetBoolean(1),
                row.GetBoolean(2),
                row.GetBoolean(3),
                row.GetBoolean(4)
            ),
            ct,
            Statement.Of(Describe).With(names)
        );
        var existing = Array.ConvertAll(names, name => found.Find(schema => schema.Name == name));

        // The default search path starts with the user's own schema, which usually does not exist.
        var first = entries is [OwnSchema, _, ..] && existing[0] is null ? 1 : 0;
        if (names.Length == 0)
        {
            throw new ClusterSetupException($"The search path names no schema. Set {Setting}.");
        }

        var next = existing.Skip(first + 1).FirstOrDefault(schema => schema is not null);
        if (
            existing[first] is null
            && next is not null
            && await SkipsAsync(session, names[first], next, behaviors, ct)
        )
        {
            return (next.Name, names[first]);
        }

        var isHidden = entries[first] == OwnSchema && existing[first] is not { HasCluster: true };
        return isHidden && next is { HasCluster: true, IsWritable: true }
            ? (next.IsOwn ? next.Name : throw Ambiguous(names[first], next.Name), null)
            : (names[first], null);
    }

    /// <summary>Returns whether the host uses the schema after a missing one, as 1.0.0 did.</summary>
    private static async Task<bool> SkipsAsync(
        Session session,
        string missing,
        Found next,
        Behaviors behaviors,
        CancellationToken ct
    )
    {
        var trap =
            $"The schema '{missing}' of the search path does not exist, so the host uses '{next.Name}'.";
        if (next is not { HasCluster: true, IsWritable: true })
        {
            return next is { HasCluster: false, IsOnlyChoice: true }
                && ClusterAlias.Permits(behaviors, trap);
        }

        return await ClusterAlias.OfSchema(missing).ExistsAsync(session, next.Name, ct)
            || (
                await FormatAsync(session, next.Name, ct) == Schema.FirstFormat
                && (
                    ClusterAlias.Permits(behaviors, trap)
                        ? true
                        : throw Ambiguous(missing, next.Name)
                )
            );
    }

    private static string[] Parse(string searchPath) =>
        [
            .. Entry()
                .Matches(searchPath)
                .Select(match =>
                    match.Groups["quoted"] is { Success: true } quoted
                        ? quoted.Value.Replace("\"\"", "\"", StringComparison.Ordinal)
                        : string.Concat(
                            match.Value.Select(c =>
                                char.IsAsciiLetterUpper(c) ? (char)(c | ' ') : c
                            )
                        )
                )
                .Where(name => name is not ("" or "pg_catalog" or "pg_temp")),
        ];

    [GeneratedRegex(
        """
            "(?<quoted>([^"]|"")*)"|[^,\s]+
            """,
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000
    )]
    private static partial Regex Entry();

    private static async Task<int> FormatAsync(Session session, string schema, CancellationToken ct)
    {
        var read = Statement.Of($"SELECT format FROM {Statement.Quote(schema)}.wv_cluster");
        return (await session.QueryAsync(row => row.GetInt32(0), ct, read)).FirstOrDefault();
    }

    private static ClusterSetupException Ambiguous(string first, string next) =>
        new(
            $"The search path starts with the schema '{first}', which has no cluster, and continues "
                + $"with '{next}', which has one. Set {Setting} to '{next}' to join that cluster, or "
                + $"to '{first}' to create a new one."
        );

    // IsOnlyChoice: the role may create tables in the schema, but no other schema.
    private sealed record Found(
        string Name,
        bool HasCluster,
        bool IsOwn,
        bool IsWritable,
        bool IsOnlyChoice
    );
}
