using System.Globalization;
using System.Text.RegularExpressions;
using Npgsql;
using Waverless.Invocations;
using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>
/// Gives the transaction of a function two local settings. One ends with the transaction, also if SQL begins
/// another. The other labels it in <c>pg_stat_activity</c>, also behind a pooler.
/// </summary>
/// <param name="name">The application name that begins each label. Null for no labels.</param>
/// <param name="cluster">Distinguishes the clusters of one database.</param>
/// <param name="node">Id of this node.</param>
internal sealed partial class TransactionMarks(string? name, long cluster, uint node)
{
    /// <summary>SQL that is true unless the function has ended the transaction that it received.</summary>
    public const string IsIntact =
        "(current_setting('waverless.function', true) IS NOT DISTINCT FROM 'on')";

    /// <summary>Characters of the name that fit beside the ids in the server's 63.</summary>
    private const int NameLength = 16;

    private readonly string? _name = name is null
        ? null
        : Special().Replace(name[..Math.Min(name.Length, NameLength)], "_");

    public bool HasLabels => _name is not null;

    /// <summary>Precedes the node's id in each label of the cluster.</summary>
    public string Prefix { get; } = $" wv:{cluster:x}.";

    /// <summary>False in the tests that use only the public members of Npgsql.</summary>
    public bool SavesRoundTrips { get; set; } = true;

    /// <inheritdoc cref="PhysicalConnection.Of"/>
    public PhysicalConnection? PhysicalOf(NpgsqlConnection connection) =>
        SavesRoundTrips ? PhysicalConnection.Of(connection) : null;

    /// <summary>Marks a transaction that has not sent a statement.</summary>
    public void Apply(ConnectionSlot slot)
    {
        // A query would take the snapshot, after which the function could not set its isolation level.
        var sql = "SET LOCAL waverless.function = 'on'";
        if (_name is not null && slot.Run is { Contention: var waits })
        {
            var id = slot.Holder?.Id ?? waits.NewWaiterId();
            slot.Label = $"{_name}{Prefix}{node}.{waits.BootId:x}.{id:x}";
            sql += $"; SET LOCAL application_name = '{slot.Label}'";
        }

        if (
            PhysicalOf(slot.Connection!) is { } physical
            && physical.TryPrepend(sql, statements: slot.Label is null ? 1 : 2)
        )
        {
            slot.Beginning = (physical, physical.PendingResponses);
        }
        else
        {
            using var command = new NpgsqlCommand(sql, slot.Connection);
            command.ExecuteNonQuery();
        }
    }

    /// <summary>Returns the ids in a label. Null if the name is not a label of this cluster.</summary>
    public (string Node, InvocationRef Run)? Parse(string label) =>
        label.Split(Prefix) is [_, var ids]
        && ids.Split('.') is [var owner, var boot, var run]
        && ulong.TryParse(
            boot,
            NumberStyles.HexNumber,
            CultureInfo.InvariantCulture,
            out var bootId
        )
        && ulong.TryParse(run, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var id)
            ? (owner, new(bootId, id, ""))
            : null;

    [GeneratedRegex("[^A-Za-z0-9 ._-]")]
    private static partial Regex Special();
}
