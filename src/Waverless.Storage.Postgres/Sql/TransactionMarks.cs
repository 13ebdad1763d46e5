using System.Data;
using System.Globalization;
using System.Text.RegularExpressions;
using Npgsql;
using Waverless.Invocations;
using Waverless.Locks;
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
/// <param name="name">The application name that begins each label.</param>
/// <param name="cluster">Distinguishes the clusters of one database.</param>
/// <param name="node">Id of this node.</param>
/// <param name="shares">The connections of the functions.</param>
internal sealed partial class TransactionMarks(
    string name,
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

    private readonly string _name = Special()
        .Replace(name[..Math.Min(name.Length, NameLength)], "_");

    /// <summary>Whether each connection of the pool has a label, so that a transaction needs none.</summary>
    public bool HasLabelledPool { get; private set; }

    /// <summary>Precedes the node's id in each label of the cluster.</summary>
    public string Prefix { get; } = $" wv:{cluster:x}.";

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
        HasLabelledPool = sources.TryLabelFunctions(OfProcesses.Label!);

    /// <summary>Returns the statements that mark and label a transaction.</summary>
    public string SqlOf(ConnectionSlot slot) => Assign(slot).Sql;

    /// <summary>Begins and marks the transaction of a slot, unless it has begun.</summary>
    public NpgsqlTransaction Begin(ConnectionSlot slot, IsolationLevel isolation)
    {
        if (slot.Begun is { } begun)
        {
            return begun;
        }

        var transaction = slot.Connection!.BeginTransaction(isolation);
        var mark = Assign(slot);
        if (slot.Step is null)
        {
            // Npgsql sends a savepoint with the next statement.
            transaction.Save(Savepoint);
            slot.HasSavepoint = true;
        }
        else
        {
            using var command = new NpgsqlCommand(mark.Sql, slot.Connection);
            command.ExecuteNonQuery();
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

            // A node of 1.4.0 names the run itself until it has read the versions of the other nodes.
            _ => ParseHex(run),
        }
            is { } id
            ? (owner, new(bootId, id, ""))
            : null;

    private static ulong? ParseHex(string text) =>
        ulong.TryParse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var value)
            ? value
            : null;

    private Mark Assign(ConnectionSlot slot)
    {
        var mark = slot.Run is { } run ? MarkOf(slot, run) : Unlabelled;
        slot.Label = mark.Label;
        return mark;
    }

    private Mark MarkOf(ConnectionSlot slot, InvocationRun run)
    {
        var waits = run.Contention;
        waits.Deadlocks.ReadAliases ??= ReadAliases;
        slot.AliasNumber = ~waits.NewWaiterId();
        return slot.ProcessId == 0
            ? new($"{_name}{Prefix}{node}.{waits.BootId:x}.s{slot.Number:x}")
            : OfProcesses;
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
    }
}
