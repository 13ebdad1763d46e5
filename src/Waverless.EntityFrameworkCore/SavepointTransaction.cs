using System.Data;
using System.Data.Common;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Npgsql;
using Waverless.Storage.Postgres.Sql;

namespace Waverless.EntityFrameworkCore;

/// <summary>
/// A transaction that code has begun in a function. A commit keeps its changes in the function's
/// transaction. A rollback, or disposal without a commit, undoes them and is reported to the run.
/// </summary>
internal sealed class SavepointTransaction(NpgsqlTransaction outer, FunctionDatabase database)
    : IDbContextTransaction,
        IInfrastructure<DbTransaction>
{
    // The number of keys and messages that the run had written at each savepoint.
    private readonly Dictionary<string, int> _writes = [];
    private readonly NpgsqlConnection _connection = outer.Connection!;

    public Guid TransactionId { get; } = Guid.NewGuid();

    /// <summary>Name of the savepoint.</summary>
    public string Name => $"wv_{TransactionId:N}";

    public bool HasEnded { get; private set; }

    public bool SupportsSavepoints => true;

    public DbTransaction Instance => outer;

    private bool NeedsRollback => !HasEnded && _connection.State == ConnectionState.Open;

    public void Commit()
    {
        ThrowIfEnded();
        outer.Release(Name);
        HasEnded = true;
    }

    public async Task CommitAsync(CancellationToken cancellationToken = default)
    {
        ThrowIfEnded();
        await outer.ReleaseAsync(Name, cancellationToken);
        HasEnded = true;
    }

    public void Rollback()
    {
        BeginRollback();
        outer.Rollback(Name);
        outer.Release(Name);
    }

    /// <remarks>Ignores the token, because the function must not commit these changes.</remarks>
    public async Task RollbackAsync(CancellationToken cancellationToken = default)
    {
        BeginRollback();
        await outer.RollbackAsync(Name, CancellationToken.None);
        await outer.ReleaseAsync(Name, CancellationToken.None);
    }

    public void CreateSavepoint(string name) => outer.Save(Mark(name));

    public Task CreateSavepointAsync(string name, CancellationToken cancellationToken = default) =>
        outer.SaveAsync(Mark(name), cancellationToken);

    public void RollbackToSavepoint(string name) => outer.Rollback(Undo(name));

    public Task RollbackToSavepointAsync(
        string name,
        CancellationToken cancellationToken = default
    ) => outer.RollbackAsync(Undo(name), cancellationToken);

    public void ReleaseSavepoint(string name) => outer.Release(name);

    public Task ReleaseSavepointAsync(string name, CancellationToken cancellationToken = default) =>
        outer.ReleaseAsync(name, cancellationToken);

    public void Dispose()
    {
        if (NeedsRollback)
        {
            Rollback();
        }
    }

    public ValueTask DisposeAsync() => NeedsRollback ? new(RollbackAsync()) : default;

    private string Mark(string name)
    {
        _writes[name] = database.WriteCount;
        return name;
    }

    private string Undo(string name)
    {
        if (_writes.TryGetValue(name, out var before) && database.WriteCount > before)
        {
            database.OnRollback($"Keys or messages were written after the savepoint '{name}'.");
        }

        return name;
    }

    private void BeginRollback()
    {
        ThrowIfEnded();
        HasEnded = true;
        database.OnRollback(
            "A transaction of a DbContext was rolled back, or disposed without a commit. To undo only "
                + "some SQL, use CreateSavepoint and RollbackToSavepoint."
        );
    }

    private void ThrowIfEnded()
    {
        if (HasEnded)
        {
            throw new InvalidOperationException(
                "The transaction has already been committed or rolled back."
            );
        }
    }
}
