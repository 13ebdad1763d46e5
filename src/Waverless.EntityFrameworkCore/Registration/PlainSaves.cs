using System.Collections.Concurrent;
using System.Data.Common;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.EntityFrameworkCore.Registration;

/// <summary>Keeps a context that cannot join from writing again in a rerun. Thread-safe.</summary>
/// <remarks>
/// A rerun without changes passes, so code that checks for its rows needs no declaration. A retry after a
/// failure is not a rerun.
/// </remarks>
internal sealed class PlainSaves
    : ISaveChangesInterceptor,
        IDbCommandInterceptor,
        IDbTransactionInterceptor
{
    // The last run that has committed rows, for each type of context and each step.
    private static readonly ConditionalWeakTable<
        Invocation,
        ConcurrentDictionary<(Type, long?), Writer>
    > Committed = [];

    // The transactions of contexts in which a run has written rows.
    private static readonly ConditionalWeakTable<object, Writer> Uncommitted = [];

    // The use of each context for which the code has accepted repeated writes.
    private static readonly ConditionalWeakTable<DbContext, StrongBox<DbContextId>> Separate = [];

    public static PlainSaves Instance { get; } = new();

    /// <summary>Allows a context to write in each rerun, until it returns to its pool.</summary>
    public static void AllowRepeats(DbContext context) =>
        Separate.AddOrUpdate(context, new(context.ContextId));

    public InterceptionResult<int> SavingChanges(
        DbContextEventData eventData,
        InterceptionResult<int> result
    )
    {
        if (
            Writer.Of(eventData.Context) is { } writer
            && eventData.Context!.ChangeTracker.HasChanges()
        )
        {
            writer.DemandFirst();
        }

        return result;
    }

    public ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    ) => new(SavingChanges(eventData, result));

    public int SavedChanges(SaveChangesCompletedEventData eventData, int result)
    {
        OnWritten(eventData.Context, result);
        return result;
    }

    public ValueTask<int> SavedChangesAsync(
        SaveChangesCompletedEventData eventData,
        int result,
        CancellationToken cancellationToken = default
    ) => new(SavedChanges(eventData, result));

    public InterceptionResult<int> NonQueryExecuting(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<int> result
    )
    {
        if (IsStatementOfCode(eventData) && !IsReadOrSetting(command))
        {
            Writer.Of(eventData.Context)?.DemandFirst();
        }

        return result;
    }

    public ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    ) => new(NonQueryExecuting(command, eventData, result));

    public int NonQueryExecuted(DbCommand command, CommandExecutedEventData eventData, int result)
    {
        // A statement that reports no count of rows returns -1.
        if (IsStatementOfCode(eventData) && (result > 0 || !IsReadOrSetting(command)))
        {
            OnWritten(eventData.Context, result);
        }

        return result;
    }

    public ValueTask<int> NonQueryExecutedAsync(
        DbCommand command,
        CommandExecutedEventData eventData,
        int result,
        CancellationToken cancellationToken = default
    ) => new(NonQueryExecuted(command, eventData, result));

    public void TransactionCommitted(DbTransaction transaction, TransactionEndEventData eventData)
    {
        if (
            eventData.Context?.Database.CurrentTransaction is { } own
            && Uncommitted.TryGetValue(own, out var writer)
        )
        {
            writer.Record();
        }
    }

    public Task TransactionCommittedAsync(
        DbTransaction transaction,
        TransactionEndEventData eventData,
        CancellationToken cancellationToken = default
    )
    {
        TransactionCommitted(transaction, eventData);
        return Task.CompletedTask;
    }

    private static bool IsStatementOfCode(CommandEventData command) =>
        command.CommandSource is not (CommandSource.Migrations or CommandSource.SaveChanges);

    /// <summary>Returns whether a command is a single SELECT, SET or PRAGMA.</summary>
    private static bool IsReadOrSetting(DbCommand command)
    {
        var text = command.CommandText.AsSpan().Trim().TrimEnd(';');
        var end = text.IndexOfAny(" \t\r\n");
        return end > 0 && !text.Contains(';') && IsReadOrSetting(text[..end]);
    }

    private static bool IsReadOrSetting(ReadOnlySpan<char> keyword) =>
        keyword.Equals("SELECT", StringComparison.OrdinalIgnoreCase)
        || keyword.Equals("SET", StringComparison.OrdinalIgnoreCase)
        || keyword.Equals("PRAGMA", StringComparison.OrdinalIgnoreCase);

    private static void OnWritten(DbContext? context, int rows)
    {
        if (rows == 0 || Writer.Of(context) is not { } writer)
        {
            return;
        }

        if (context!.Database.CurrentTransaction is { } open)
        {
            Uncommitted.AddOrUpdate(open, writer);
        }
        else
        {
            writer.Record();
        }
    }

    /// <param name="Run">The run of an atomic function, or the turn of a workflow.</param>
    /// <param name="Step">Null outside workflows.</param>
    /// <param name="Context">Type of the context.</param>
    private sealed record Writer(InvocationRun Run, StepScope? Step, Type Context)
    {
        /// <summary>Returns null if the calling code has no reruns, or has accepted them.</summary>
        public static Writer? Of(DbContext? context) =>
            InvocationResources.Running
                is {
                    Gate.IsClosed: false,
                    Host: InvocationHost { Run: { IsAtomic: true } run }
                } running
            && context is not null
            && !(Separate.TryGetValue(context, out var lease) && lease.Value == context.ContextId)
                ? new(run, StepScope.Of(running), context.GetType())
                : null;

        public void Record() =>
            Committed.GetOrCreateValue(Run.Call)[(Context, Step?.Number)] = this;

        public void DemandFirst()
        {
            // Like a call, the write commits on its own, so the events of a batch must run alone.
            if (Run.Call.Batch?.TryBeginCall() == false)
            {
                throw Run.EnsureTransaction().MarkConflicted();
            }

            if (
                !Committed.TryGetValue(Run.Call, out var writers)
                || !writers.TryGetValue((Context, Step?.Number), out var earlier)
                || !Repeats(earlier)
            )
            {
                return;
            }

            var message =
                $"'{Run.Call.Address}' runs again after a conflict, but its '{Context.Name}' has already "
                + "committed rows outside the run's transaction. The second write was refused. Call "
                + $"AddWaverlessDbContext<{Context.Name}>(), so that the rows commit with the run. If the "
                + "write may repeat, create the context with OutsideTransaction() on its factory.";

            // A retry would write the rows again.
            throw Step is null
                ? new InvocationRefusedException(InvocationStatus.PermissionDenied, message)
                : new StepFailedException(message);
        }

        private bool Repeats(Writer earlier) =>
            (earlier.Run != Run && Run.Attempt.Rerun is not null)
            || (earlier.Step != Step && earlier.Step?.Store is { IsConflicted: true });
    }
}
