namespace Waverless.Storage.Postgres.Tables;

/// <summary>The tables that the host has declared with <c>AddEntityTable</c>. Thread-safe.</summary>
public interface IEntityTables
{
    /// <summary>Waits until the tables contain all commits that have completed, on any node.</summary>
    /// <remarks>The wait has no time limit. A test host has no tables, and returns at once.</remarks>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="Kv.StorageException">The database cannot be reached.</exception>
    Task CatchUpAsync(CancellationToken ct = default);
}
