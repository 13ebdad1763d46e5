using System.Data.Common;
using System.Runtime.CompilerServices;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Sql;

/// <summary>
/// Stores messages in the database transactions of host code, and moves them to their partitions after
/// the commit. A subject is the key of a job, or the result of <see cref="OutboxEntry.OrderOf(Message)"/>.
/// </summary>
internal interface IWorkOutbox
{
    /// <summary>Whether messages of this host have not had their first delivery attempt.</summary>
    bool HasSends { get; }

    /// <summary>Moment of the last send of a singleton without a transaction.</summary>
    long LastLoneSend { get; set; }

    /// <summary>Like <see cref="HasSends"/>, for one subject.</summary>
    bool IsSending(string subject);

    /// <exception cref="ArgumentException">The transaction belongs to another provider.</exception>
    IHostTransaction Join(DbTransaction transaction);

    /// <summary>Stores messages in the transaction of an open connection.</summary>
    Task AddAsync(
        HostConnection connection,
        IReadOnlyList<OutboxEntry> entries,
        CancellationToken ct
    );

    /// <summary>Returns the messages that the transaction of an open connection has stored.</summary>
    Task<List<OutboxEntry>> ReadAsync(HostConnection connection, string subject);

    /// <summary>Waits until all committed messages have had a delivery attempt.</summary>
    /// <param name="retries">Whether failed deliveries are attempted again at once.</param>
    /// <param name="ct">Cancels the wait.</param>
    Task FlushAsync(bool retries, CancellationToken ct);

    /// <summary>Delivers the committed messages. Returns false if a selected message remains.</summary>
    Task<bool> TryDeliverAsync(Predicate<OutboxEntry> isSelected, CancellationToken ct);

    /// <summary>Deletes committed messages.</summary>
    Task DeleteAsync(Predicate<OutboxEntry> isSelected, CancellationToken ct);

    /// <summary>Delivers the committed messages of a subject. Returns one that must wait, or null.</summary>
    /// <param name="subject">The job or workflow that a read has not found.</param>
    /// <param name="home">Its partition.</param>
    /// <param name="conditions">Conditions on the keys that the caller will read again.</param>
    /// <param name="ct">Cancels the wait.</param>
    Task<OutboxEntry?> DeliverAsync(
        string subject,
        PartitionId home,
        Commit conditions,
        CancellationToken ct
    );
}

/// <summary>A database transaction of host code.</summary>
internal interface IHostTransaction
{
    /// <summary>Equal for all users of one transaction. Null if no transaction is open.</summary>
    object? Identity { get; }

    Task AddAsync(IWorkOutbox outbox, IReadOnlyList<OutboxEntry> entries, CancellationToken ct);

    /// <summary>Returns uncommitted messages, including all those of a subject.</summary>
    Task<List<OutboxEntry>> ReadAsync(IWorkOutbox outbox, string subject);
}

/// <summary>A database context of host code, and its current transaction.</summary>
internal interface IHostContext : IHostTransaction
{
    /// <summary>Name of the context's class.</summary>
    string Name { get; }

    /// <summary>Whether a transaction is open, other than one that a save has begun.</summary>
    bool HasTransaction { get; }

    /// <summary>Whether the interceptors of a save are running.</summary>
    bool IsIntercepting { get; }

    /// <summary>Distinguishes the present run of save interceptors from earlier ones.</summary>
    long InterceptionNumber { get; }

    /// <summary>Whether a save has begun the open transaction, and so refuses other tasks itself.</summary>
    bool HasTransactionOfSave { get; }

    /// <summary>Whether the context tracks changes that no save has written.</summary>
    bool HasUnsavedChanges { get; }

    /// <summary>Makes the transaction's commit fail if the context then has unsaved changes.</summary>
    void RequireSave();
}

/// <summary>A message of host code, with a resolved target and a <see cref="Message.Sender"/>.</summary>
/// <param name="App">App to which the message's idempotency key belongs.</param>
/// <param name="Message">The message.</param>
internal sealed record OutboxEntry(string App, Message Message)
{
    /// <summary>Returns a text that is equal for messages that must stay in order, or null.</summary>
    public static string? OrderOf(Message message) =>
        message.Options.OrderingKey is not { } key ? null
        : message.IsAddressed ? OrderOf(message.Target, key)
        : OrderOf(message.Target, key) + message.PartitionKey;

    public static string OrderOf(FunctionAddress function, string key) => $"{function}\n{key}\n";

    public static StorageException Waiting(string work) =>
        new(StorageError.Unavailable, $"{work} is still in the outbox. Try again later.");
}

/// <summary>An open connection of host code.</summary>
/// <param name="Connection">The connection.</param>
/// <param name="Transaction">Its local or ambient transaction. Null if it has none.</param>
internal readonly record struct HostConnection(DbConnection Connection, object? Transaction)
{
    private static readonly ConditionalWeakTable<DbConnection, Gate> Mutexes = [];

    /// <summary>Queues concurrent sends, because a connection runs one command at a time.</summary>
    public async Task<T> UseAsync<T>(Func<Task<T>> use)
    {
        var mutex = Mutexes.GetValue(Connection, static _ => new(1, queueMax: int.MaxValue));
        await mutex.EnterAsync(default);
        try
        {
            return await use();
        }
        finally
        {
            mutex.Exit();
        }
    }
}
