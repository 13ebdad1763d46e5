using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Waverless.Invocations;

namespace Waverless.EntityFrameworkCore.Relational;

/// <summary>Begins the transaction of a <see cref="ContextDatabase"/>, and keeps statements in it.</summary>
internal sealed class FirstWriteInterceptor
    : IDbCommandInterceptor,
        IDbConnectionInterceptor,
        IDbTransactionInterceptor
{
    public static FirstWriteInterceptor Instance { get; } = new();

    public InterceptionResult<DbDataReader> ReaderExecuting(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<DbDataReader> result
    ) => Enlist(command, eventData, result);

    public InterceptionResult<int> NonQueryExecuting(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<int> result
    ) => Enlist(command, eventData, result);

    public InterceptionResult<object> ScalarExecuting(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<object> result
    ) => Enlist(command, eventData, result);

    public ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<DbDataReader> result,
        CancellationToken cancellationToken = default
    ) => EnlistAsync(command, eventData, result, cancellationToken);

    public ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    ) => EnlistAsync(command, eventData, result, cancellationToken);

    public ValueTask<InterceptionResult<object>> ScalarExecutingAsync(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<object> result,
        CancellationToken cancellationToken = default
    ) => EnlistAsync(command, eventData, result, cancellationToken);

    // After a deadlock, MySQL commits each further statement on its own.
    public void CommandFailed(DbCommand command, CommandErrorEventData eventData)
    {
        if (Of(eventData) is { } database)
        {
            database.Current?.LastError = eventData.Exception.Message;
            database.OnFailed(eventData.Exception);
        }
    }

    public Task CommandFailedAsync(
        DbCommand command,
        CommandErrorEventData eventData,
        CancellationToken cancellationToken = default
    )
    {
        CommandFailed(command, eventData);
        return Task.CompletedTask;
    }

    // A failed save returns to its savepoint, which fails if the database has ended the transaction.
    public void TransactionFailed(DbTransaction transaction, TransactionErrorEventData eventData) =>
        Of(eventData)
            ?.Current?.Fail(
                new(
                    InvocationStatus.Failed,
                    $"The database has ended the transaction. {eventData.Exception.Message}"
                )
            );

    public Task TransactionFailedAsync(
        DbTransaction transaction,
        TransactionErrorEventData eventData,
        CancellationToken cancellationToken = default
    )
    {
        TransactionFailed(transaction, eventData);
        return Task.CompletedTask;
    }

    // A context that has opened the connection for a query must not close it under the transaction.
    public InterceptionResult ConnectionClosing(
        DbConnection connection,
        ConnectionEventData eventData,
        InterceptionResult result
    ) => ContextDatabase.HasTransaction(connection) ? InterceptionResult.Suppress() : result;

    public ValueTask<InterceptionResult> ConnectionClosingAsync(
        DbConnection connection,
        ConnectionEventData eventData,
        InterceptionResult result
    ) => new(ConnectionClosing(connection, eventData, result));

    private static ContextDatabase? Of(DbContextEventData data) =>
        ContextTransactions.Of(data.Context)?.Database as ContextDatabase;

    private static T Enlist<T>(DbCommand command, CommandEventData data, T result)
    {
        if (data.CommandSource != CommandSource.LinqQuery && Of(data) is { } database)
        {
            database.Begin();
            ContextOutbox.Wait(EnlistAsync(command, data, result, default).AsTask());
        }

        return result;
    }

    private static async ValueTask<T> EnlistAsync<T>(
        DbCommand command,
        CommandEventData data,
        T result,
        CancellationToken ct
    )
    {
        if (data.CommandSource != CommandSource.LinqQuery && Of(data) is { } database)
        {
            command.Transaction = await database.RequestAsync(ct).ConfigureAwait(false);
            var current = database.Current!;
            await current.RequireOpenAsync().ConfigureAwait(false);
            (current.MayHaveWritten, current.LastError) = (true, null);
            current.HasOwnSql |=
                data.CommandSource is CommandSource.ExecuteSqlRaw or CommandSource.FromSqlQuery;
        }

        return result;
    }
}
