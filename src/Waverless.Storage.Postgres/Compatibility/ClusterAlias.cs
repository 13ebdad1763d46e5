using Waverless.Compatibility;
using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Compatibility;

/// <summary>
/// Another cluster name, or a missing schema, with which hosts of 1.0.0 reached a cluster. The alias is
/// stored, so that such hosts still find their data after the format of the tables has changed.
/// </summary>
/// <param name="Key">Key of the record. It is part of the stored format.</param>
internal sealed record ClusterAlias(string Key)
{
    public static ClusterAlias OfName(string name) => new($"alias/name/{name}");

    public static ClusterAlias OfSchema(string schema) => new($"alias/schema/{schema}");

    /// <summary>Returns whether the host may add an alias, and if so reports the trap.</summary>
    public static bool Permits(Behaviors behaviors, string trap)
    {
        if (!behaviors.RefuseClusterAliases)
        {
            behaviors.Traps.Report(nameof(Behaviors.StrictStartup), trap);
        }

        return !behaviors.RefuseClusterAliases;
    }

    public async Task<bool> ExistsAsync(Session session, string schema, CancellationToken ct)
    {
        var find =
            $"SELECT true FROM {Statement.Quote(schema)}.wv_record "
            + "WHERE partition = 0 AND key = convert_to($1, 'UTF8')";
        return await session.QueryAsync(row => row.GetBoolean(0), ct, Statement.Of(find).With(Key))
            is [_];
    }

    public async Task AddAsync(Session session, CancellationToken ct)
    {
        const string Add = """
            INSERT INTO wv_record (partition, key, value) VALUES (0, convert_to($1, 'UTF8'), '')
            ON CONFLICT DO NOTHING
            """;
        await session.ExecuteAsync(ct, Statement.Of(Add).With(Key));
    }
}
