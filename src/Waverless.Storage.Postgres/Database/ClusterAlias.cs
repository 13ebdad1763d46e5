using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Database;

/// <summary>
/// Another cluster name, or a missing schema, with which hosts of 1.0.0 reached a cluster. Releases up to
/// 1.4.0 have stored these aliases, and hosts that use one still find their data.
/// </summary>
/// <param name="Key">Key of the record. It is part of the stored format.</param>
internal sealed record ClusterAlias(string Key)
{
    public static ClusterAlias OfName(string name) => new($"alias/name/{name}");

    public static ClusterAlias OfSchema(string schema) => new($"alias/schema/{schema}");

    public async Task<bool> ExistsAsync(Session session, string schema, CancellationToken ct)
    {
        var find =
            $"SELECT true FROM {Statement.Quote(schema)}.wv_record "
            + "WHERE partition = 0 AND key = convert_to($1, 'UTF8')";
        return await session.QueryAsync(row => row.GetBoolean(0), ct, Statement.Of(find).With(Key))
            is [_];
    }
}
