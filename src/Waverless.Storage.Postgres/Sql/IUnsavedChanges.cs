namespace Waverless.Storage.Postgres.Sql;

/// <summary>Changes that a user of a function's connection keeps in memory.</summary>
internal interface IUnsavedChanges
{
    bool HasChanges();

    Task SaveAsync(CancellationToken ct);
}
