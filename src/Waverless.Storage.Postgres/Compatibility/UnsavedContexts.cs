using Waverless.Apps;
using Waverless.Compatibility;
using Waverless.Storage.Postgres.Sql;

namespace Waverless.Storage.Postgres.Compatibility;

/// <summary>Before 1.2, a run commits its keys and messages regardless of its contexts.</summary>
internal sealed class UnsavedContexts(TrapWarnings traps) : IContextCompletion
{
    public bool IsNeeded => traps.IsWatched(nameof(Behaviors.CompleteContexts));

    public void OnUndone(List<IUnsavedChanges>? contexts) { }

    public ValueTask CompleteAsync(
        RunDatabase database,
        FunctionAddress function,
        bool isError,
        CancellationToken ct
    )
    {
        try
        {
            if (database.IsTorn)
            {
                traps.Report(
                    nameof(Behaviors.CompleteContexts),
                    $"'{function}' commits keys or messages despite a rollback or unsaved rows."
                );
            }
        }
        catch (InvalidOperationException)
        {
            // Invalid changes that are never saved must not fail the run.
        }

        return default;
    }

    public static IContextCompletion Select(Behaviors behaviors) =>
        behaviors.CompleteContexts ? new SavedContexts() : new UnsavedContexts(behaviors.Traps);
}
