namespace Waverless.Storage.Postgres.Sql;

/// <summary>Changes that a user of a function's connection keeps in memory.</summary>
internal interface IUnsavedChanges
{
    bool HasChanges();

    /// <summary>Excludes the present changes from <see cref="SaveAsync"/>, which then throws.</summary>
    void OnUndone();

    Task SaveAsync(CancellationToken ct);
}
