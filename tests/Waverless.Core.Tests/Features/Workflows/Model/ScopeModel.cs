using static Waverless.Workflows.Situation;

namespace Waverless.Workflows;

/// <summary>The run's scope, a branch of a race, or a clean-up in the reference model.</summary>
/// <param name="code">The code that contains the scope.</param>
/// <param name="outer">The scope whose cancellation covers this scope. Null if there is none.</param>
internal sealed class ScopeModel(CodeModel code, ScopeModel? outer) : IProgramFlow
{
    /// <summary>A number of refusals that only an endless loop reaches.</summary>
    private const int RefusalsMax = 2_000;

    // Refusals by input. A branch that begins in a cancelled scope counts with that scope.
    private readonly Dictionary<int, int> _refusals = outer is { IsCancelled: true }
        ? outer._refusals
        : [];

    public bool IsCancelled
    {
        get => field || outer is { IsCancelled: true };
        set;
    }

    public bool HasLost
    {
        get => field || outer is { HasLost: true };
        set;
    }

    private bool IsGivenUp => _refusals.GetValueOrDefault(code.Inputs) > RefusalsMax;

    private ModelCase Case => code.Case;

    public bool IsWithin(ScopeModel scope) => scope == this || outer?.IsWithin(scope) == true;

    public Task Request(Statement statement, string id)
    {
        var operation = new ModelOperation(statement, id, this);
        if (Accepts(statement, RefusedWork))
        {
            code.Open.Add(
                operation with
                {
                    Input = code.Inputs,
                    Round = code.Inputs + code.ReadEvents,
                }
            );
        }
        else if (code.IsActive && !IsGivenUp)
        {
            operation.Outcome.SetCanceled();
        }

        return operation.Outcome.Task;
    }

    public void Send(Statement statement, string id)
    {
        if (Accepts(statement, RefusedWrite))
        {
            code.Sent.Add(id);
        }
        else if (code.IsActive && !IsGivenUp)
        {
            throw new OperationCanceledException();
        }
    }

    public Task<int> Race(Func<IProgramFlow, Task<int>>[] branches, bool returnsResult)
    {
        var outcome = ModelOperation.NewOutcome();
        var scopes = new List<ScopeModel>();
        var left = branches.Length;
        Case.Cover(NestedRace, outer is not null);
        Case.Cover(RaceInCleanup, !IsWithin(code.Scope));
        foreach (var (index, start) in branches.TakeWhile(_ => left > 0).Index())
        {
            scopes.Add(new(code, this));
            var branch = start(scopes[index]);
            if (branch.IsCompleted && index > 0 && !IsCancelled)
            {
                // An earlier branch wins if its event has arrived.
                code.AfterEvents.Enqueue(() => Decide(index, branch));
                break;
            }

            CodeModel.OnEnd(branch, () => Decide(index, branch));
        }

        return outcome.Task;

        void Decide(int index, Task<int> branch)
        {
            if (left == 0)
            {
                code.HoldsFor(branch, isCancelled: true);
            }
            else if (!branch.IsCanceled || --left == 0 || !Case.Applies(CancelledRace))
            {
                left = 0;
                scopes.RemoveAt(index);
                scopes.ForEach(code.Cancel);
                outcome.SetFromTask(
                    returnsResult || !branch.IsCompletedSuccessfully
                        ? branch
                        : Task.FromResult(index)
                );
            }
        }
    }

    public Task<int> Cleanup(Func<IProgramFlow, Task<int>> cleanup)
    {
        var outcome = ModelOperation.NewOutcome();
        code.Cleanups++;
        var task = cleanup(
            new ScopeModel(
                code,
                IsCancelled && !Case.Applies(CleanupInCancelledScope) ? this : null
            )
        );
        CodeModel.OnEnd(
            task,
            () =>
            {
                code.Cleanups--;
                code.CleanupFailures.Add(task.Exception?.InnerException);
                outcome.SetFromTask(task);
            }
        );
        return outcome.Task;
    }

    public void OnFailure(Func<IProgramFlow, Task<int>> undo) => code.Compensations.Add(undo);

    private bool Accepts(Statement statement, Situation refusal)
    {
        code.ReceiveRelease();
        if (!code.IsActive || !IsCancelled || !Case.Applies(refusal))
        {
            return code.IsActive;
        }

        _refusals[code.Inputs] = _refusals.GetValueOrDefault(code.Inputs) + 1;
        Case.Cover(EndlessRefusals, IsGivenUp);
        code.Refused.Add(statement.RefusedName);
        code.Interrupted.Add(this);
        return false;
    }
}
