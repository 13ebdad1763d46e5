using System.Text;
using System.Text.RegularExpressions;
using Waverless.Hosting.Cluster;
using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Database;

/// <summary>Determines the schema of a cluster's tables.</summary>
/// <remarks>
/// PostgreSQL skips the entries of a search path that do not exist. That would put a staging host
/// into the production cluster, or hide a cluster once a schema is created in front of it. Release 1.0.0
/// did skip them, so a search path with a missing schema can have led to its tables.
/// </remarks>
internal static partial class SchemaChoice
{
    private const string Setting = "'Waverless:Postgres:Schema'";
    private const string OwnSchema = "$user";
    private const int NameBytesMax = 63;

    private const string Describe = """
        SELECT n.nspname::text, c.oid IS NOT NULL,
            coalesce(pg_get_userbyid(c.relowner) = current_user, false),
            coalesce(has_table_privilege(c.oid, 'UPDATE'), false)
        FROM pg_namespace n
        LEFT JOIN pg_class c ON c.relnamespace = n.oid AND c.relname = 'wv_cluster'
        WHERE n.nspname = ANY($1) AND has_schema_privilege(n.oid, 'USAGE')
        """;

    /// <summary>Returns the schema, which may not exist yet.</summary>
    /// <param name="session">A connection with the server's settings.</param>
    /// <param name="configured">The configured schema. Null to use the search path.</param>
    /// <param name="searchPath">The search path.</param>
    /// <param name="user">The current user.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="ClusterSetupException">The name is invalid, or two schemas are possible.</exception>
    public static async Task<string> ChooseAsync(
        Session session,
        string? configured,
        string searchPath,
        string user,
        CancellationToken ct
    )
    {
        if (!string.IsNullOrEmpty(configured))
        {
            return Encoding.UTF8.GetByteCount(configured) <= NameBytesMax
                ? configured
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
                row.GetBoolean(3)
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
            && next is { HasCluster: true, IsWritable: true }
            && await SkipsAsync(session, names[first], next.Name, ct)
        )
        {
            return next.Name;
        }

        var isHidden = entries[first] == OwnSchema && existing[first] is not { HasCluster: true };
        if (isHidden && next is { HasCluster: true, IsWritable: true })
        {
            return next.IsOwn ? next.Name : throw Ambiguous(names[first], next.Name);
        }

        return names[first];
    }

    /// <summary>Returns whether the cluster in the next schema has the missing schema as an alias.</summary>
    /// <exception cref="ClusterSetupException">The cluster has no alias, but is of 1.0.0.</exception>
    private static async Task<bool> SkipsAsync(
        Session session,
        string missing,
        string next,
        CancellationToken ct
    )
    {
        if (await ClusterAlias.OfSchema(missing).ExistsAsync(session, next, ct))
        {
            return true;
        }

        if (await FormatAsync(session, next, ct) == EarlierFormats.First)
        {
            throw Ambiguous(missing, next);
        }

        return false;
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

    private sealed record Found(string Name, bool HasCluster, bool IsOwn, bool IsWritable);
}
