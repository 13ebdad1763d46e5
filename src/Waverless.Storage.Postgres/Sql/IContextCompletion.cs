using Waverless.Apps;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>Decides what the end of a run does about unsaved changes and rollbacks.</summary>
internal interface IContextCompletion
{
    /// <summary>Whether <see cref="CompleteAsync"/> has an effect.</summary>
    bool IsNeeded { get; }

    /// <summary>Handles a rollback to a savepoint.</summary>
    void OnUndone(List<IUnsavedChanges>? contexts);

    /// <summary>Prepares the commit of a run.</summary>
    ValueTask CompleteAsync(
        RunDatabase database,
        FunctionAddress function,
        bool isError,
        CancellationToken ct
    );
}

/// <summary>A run saves its contexts, and commits nothing after a rollback.</summary>
internal sealed class SavedContexts : IContextCompletion
{
    public bool IsNeeded => true;

    public void OnUndone(List<IUnsavedChanges>? contexts) =>
        contexts?.ForEach(changes => changes.OnUndone());

    public ValueTask CompleteAsync(
        RunDatabase database,
        FunctionAddress function,
        bool isError,
        CancellationToken ct
    ) => database.SaveContextsAsync(isError, ct);
}
