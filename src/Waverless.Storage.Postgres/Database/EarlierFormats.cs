using Waverless.Hosting.Cluster;
using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Database;

/// <summary>Converts tables of the formats 1 and 2 to format 3.</summary>
/// <remarks>
/// <para>
/// All formats have the same columns, so no row of data changes. Format 1 stores the key of an authority,
/// and each of its commits updates <c>wv_partition.revision</c>. Format 3 adds staged commits.
/// </para>
/// <para>
/// A host of 1.4.0 that has started on an earlier format can keep running. It reads staged commits and the
/// end of the log in any format, and accepts each registered certificate. If its commit finds an outdated
/// <c>wv_partition.revision</c>, it corrects that column and repeats the commit.
/// </para>
/// </remarks>
internal static class EarlierFormats
{
    /// <summary>The format of release 1.0.0.</summary>
    public const int First = 1;

    /// <summary>
    /// Takes the nodes that cannot read format 3 out of service, so that a frozen one gets no shards when it
    /// resumes. Returns for each whether it is running. A node that is starting has no heartbeat yet.
    /// </summary>
    private const string RetireNodes = """
        UPDATE wv_node n SET leaving = true, ready = false
        WHERE NOT EXISTS (
            SELECT FROM wv_record
            WHERE partition = 0 AND key = convert_to('node/' || n.node || '/format', 'UTF8')
        )
        RETURNING node, host, (present OR beat = 0) AND seen > now() - interval '10 seconds'
        """;

    private const string SetFormat = "UPDATE wv_cluster SET format = 3, authority = ''";

    /// <summary>Changes the format. Needs a transaction, which the caller rolls back on an error.</summary>
    /// <exception cref="ClusterSetupException">A host that cannot read format 3 is running.</exception>
    public static async Task ConvertAsync(Session session, int format, CancellationToken ct)
    {
        var nodes = await session.QueryAsync(
            row => (Id: row.GetInt32(0), Host: row.GetString(1), IsRunning: row.GetBoolean(2)),
            ct,
            Statement.Of(RetireNodes)
        );
        var running = nodes.FindAll(node => node.IsRunning);
        if (running.Count > 0)
        {
            var names = string.Join(", ", running.Select(node => $"node {node.Id} at {node.Host}"));
            throw new ClusterSetupException(
                $"The database tables cannot be converted from format {format} to format {Schema.Format}, "
                    + $"because hosts of a release before 1.4.0 are using them: {names}. Stop all of "
                    + "these hosts, and start this host again. A host that was killed counts as running "
                    + "for 10 more seconds."
            );
        }

        await session.ExecuteAsync(ct, Statement.Of(SetFormat));
    }
}
