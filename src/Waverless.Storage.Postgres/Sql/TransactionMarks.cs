using System.Data;
using System.Globalization;
using System.Text.RegularExpressions;
using Npgsql;
using Waverless.Invocations;
using Waverless.Locks;
using Waverless.Storage.Postgres.Compatibility;
using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>
/// Gives the transaction of a function a mark and a label. The mark ends with the transaction, also if SQL
/// begins another. The label shows in <c>pg_stat_activity</c>, also behind a pooler.
/// </summary>
/// <remarks>
/// Labels repeat, because <c>pg_stat_statements</c> keeps an entry for each. The server's process identifies
/// a transaction, or behind a pooler the number of its slot. The node publishes these aliases with its waits.
/// </remarks>
/// <param name="name">The application name that begins each label. Null for no labels.</param>
/// <param name="cluster">Distinguishes the clusters of one database.</param>
/// <param name="node">Id of this node.</param>
/// <param name="shares">The connections of the functions.</param>
internal sealed partial class TransactionMarks(
    string? name,
    long cluster,
    uint node,
    ConnectionShares shares
)
{
    /// <summary>SQL that is true unless the function has ended the transaction that it received.</summary>
    public const string IsIntact =
        "(current_setting('waverless.function', true) IS NOT DISTINCT FROM 'on')";

    /// <summary>Characters of the name that fit beside the ids in the server's 63.</summary>
    private const int NameLength = 16;

    private const string Savepoint = "waverless_function";

    private static readonly Mark Unlabelled = new(null);

    private readonly string? _name = name is null
        ? null
        : Special().Replace(name[..Math.Min(name.Length, NameLength)], "_");

    private bool _hasLabelledPool;

    /// <summary>Whether the mark is a savepoint or costs a round trip, instead of being prepended.</summary>
    public bool UsesSavepoints { get; init; }

    public bool HasLabels => _name is not null;

    /// <summary>Precedes the node's id in each label of the cluster.</summary>
    public string Prefix { get; } = $" wv:{cluster:x}.";

    /// <summary>False in the tests that use only the public members of Npgsql.</summary>
    public bool SavesRoundTrips { get; set; } = true;

    // A process id is unique in the server, so its alias needs no boot id.
    private Mark OfProcesses => field ??= new($"{_name}{Prefix}{node}.0.p");

    /// <summary>Returns a statement that fails if the savepoint has ended with its transaction.</summary>
    public static NpgsqlBatchCommand Release() => new($"RELEASE {Savepoint}");

    /// <summary>Adds statements that replace the savepoint by the setting, or fail without it.</summary>
    public static void ReplaceSavepoint(ConnectionSlot slot, NpgsqlBatch batch)
    {
        if (slot.HasSavepoint)
        {
            batch.BatchCommands.Add(Release());
            batch.BatchCommands.Add(new(Unlabelled.Sql));
        }
    }

    /// <summary>Labels the connections of the node's own pool, so that transactions need no label.</summary>
    public void LabelPool(DataSources sources) =>
        _hasLabelledPool = HasLabels && sources.TryLabelFunctions(OfProcesses.Label!);

    public bool NeedsLabel(InvocationRun run) =>
        HasLabels && (!_hasLabelledPool || HasEarlierNode(run));

    /// <summary>Returns whether an idle connection has received data. Null if that is unknown.</summary>
    public bool? HasInput(NpgsqlConnection connection) =>
        SavesRoundTrips ? PhysicalConnection.Of(connection)?.HasInput : null;

    /// <summary>Returns the statements that mark and label a transaction.</summary>
    public string SqlOf(ConnectionSlot slot) => Assign(slot).Sql;

    /// <summary>Begins and marks the transaction of a slot, unless it has begun.</summary>
    public NpgsqlTransaction Begin(ConnectionSlot slot, IsolationLevel isolation)
    {
        if (slot.Begun is { } begun)
        {
            return begun;
        }

        var (transaction, mark) = (slot.Connection!.BeginTransaction(isolation), Assign(slot));
        if (UsesSavepoints && slot.Step is null)
        {
            // Npgsql sends a savepoint with the next statement.
            transaction.Save(Savepoint);
            slot.HasSavepoint = true;
        }
        else
        {
            Prepend(slot, mark);
        }

        return transaction;
    }

    /// <summary>Returns the node of a process, and its run or an alias. Null without a label.</summary>
    public (string Node, InvocationRef Run)? Parse(ServerProcess process) =>
        process.Name.Split(Prefix) is [_, var ids]
        && ids.Split('.') is [var owner, var boot, var run]
        && ParseHex(boot) is { } bootId
        && run switch
        {
            "p" => ~(ulong)process.Id,
            ['s', .. var slot] => ~ParseHex(slot),
            _ => ParseHex(run),
        }
            is { } id
            ? (owner, new(bootId, id, ""))
            : null;

    private static ulong? ParseHex(string text) =>
        ulong.TryParse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var value)
            ? value
            : null;

    // Nodes of release 1.2 resolve no aliases, so they need the id of the run.
    private static bool HasEarlierNode(InvocationRun run) =>
        run.Commits.Contexts.Formats.FindBelow(FormatLevel.Mailbox) is not null;

    private void Prepend(ConnectionSlot slot, Mark mark)
    {
        if (
            SavesRoundTrips
            && !UsesSavepoints
            && PhysicalConnection.Of(slot.Connection!) is { } physical
            && physical.TryPrepend(mark.Query, statements: mark.Label is null ? 1 : 2)
        )
        {
            var responses = physical.PendingResponses;
            slot.IsUnanswered = () => physical.PendingResponses >= responses;
        }
        else
        {
            using var command = new NpgsqlCommand(mark.Sql, slot.Connection);
            command.ExecuteNonQuery();
        }
    }

    private Mark Assign(ConnectionSlot slot)
    {
        var mark = HasLabels && slot.Run is { } run ? MarkOf(slot, run) : Unlabelled;
        slot.Label = mark.Label;
        return mark;
    }

    private Mark MarkOf(ConnectionSlot slot, InvocationRun run)
    {
        var waits = run.Contention;
        Mark Create(string id) => new($"{_name}{Prefix}{node}.{waits.BootId:x}.{id}");

        if (HasEarlierNode(run))
        {
            return Create($"{slot.Holder?.Id ?? waits.NewWaiterId():x}");
        }

        waits.Deadlocks.ReadAliases ??= ReadAliases;
        slot.AliasNumber = ~waits.NewWaiterId();
        return slot.ProcessId == 0 ? Create($"s{slot.Number:x}") : OfProcesses;
    }

    private IEnumerable<LockWait> ReadAliases()
    {
        foreach (var slot in shares.Read().Held)
        {
            if (slot is { AliasNumber: > 0, Holder: { } holder, Run.Contention.BootId: var bootId })
            {
                InvocationRef alias =
                    slot.ProcessId == 0
                        ? new(bootId, ~(ulong)slot.Number, "")
                        : new(0, ~(ulong)slot.ProcessId, "");
                yield return LockWait.Alias(bootId, slot.AliasNumber, alias, holder.Id);
            }
        }
    }

    [GeneratedRegex("[^A-Za-z0-9 ._-]")]
    private static partial Regex Special();

    private sealed class Mark(string? label)
    {
        public string? Label => label;

        // A query would take the snapshot, after which the function could not set its isolation level.
        public string Sql =>
            "SET LOCAL waverless.function = 'on'"
            + (label is null ? "" : $"; SET LOCAL application_name = '{label}'");

        public byte[] Query => field ??= PhysicalConnection.Encode(Sql);
    }
}
