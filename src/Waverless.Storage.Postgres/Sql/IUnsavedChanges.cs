namespace Waverless.Storage.Postgres.Sql;

/// <summary>Changes that a user of a function's connection keeps in memory.</summary>
internal interface IUnsavedChanges
{
    /// <summary>Whether the user has ended without leaving anything to save or report.</summary>
    bool IsFinished { get; }

    bool HasChanges();

    /// <summary>Excludes the present changes from <see cref="SaveAsync"/>, which then throws.</summary>
    void OnUndone();

    Task SaveAsync(CancellationToken ct);
}
