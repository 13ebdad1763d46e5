namespace Waverless.Workflows;

/// <summary>Decides which steps count as undone by the compensations that name none.</summary>
/// <param name="run">The workflow.</param>
/// <param name="steps">Its numbered steps.</param>
internal sealed class UnnamedCompensations(Workflow run, List<WorkflowStep> steps)
{
    /// <summary>Number of steps that a message lists.</summary>
    private const int ListedMax = 10;

    private readonly List<WorkflowStep> _compensations = steps.FindAll(one =>
        one.Undoes is not null
    );

    /// <summary>Why a retry cannot choose its step. Null if all compensations have named theirs.</summary>
    public string? Obstacle =>
        _compensations.Find(one => one.Undoes!.Basis != UndoBasis.Declared) switch
        {
            null => null,
            { Undoes.Basis: UndoBasis.Unnamed } unnamed => AskForNames(unnamed),
            var earlier =>
                $"The compensation at step {earlier.Number} follows the rules of a release before "
                    + "2.0.0, so the history does not show whether the steps marked as undone are the "
                    + "right ones. Check them, retry the workflow by its id, and name any other undone step.",
        };

    /// <summary>The steps that may have had an effect, and that no other compensation has declared.</summary>
    private List<WorkflowStep> Candidates => field ??= FindCandidates();

    /// <summary>Returns the steps that a retry treats as undone. Empty if there is an obstacle.</summary>
    /// <param name="step">First step to repeat.</param>
    /// <param name="named">The steps that the operator has listed. Null if there is no list.</param>
    /// <param name="obstacle">Why the retry is refused. Null if it is not.</param>
    public IReadOnlyCollection<long> Resolve(
        long step,
        IReadOnlyCollection<long>? named,
        out string? obstacle
    )
    {
        if (named is not null)
        {
            obstacle = named
                .Select(one => Check(one, step))
                .FirstOrDefault(text => text is not null);
            return obstacle is null ? named : [];
        }

        obstacle = null;
        var completed = _compensations.FindAll(one =>
            one is { HasUndone: true, Undoes.Basis: UndoBasis.Unnamed }
        );
        if (completed is [] || Candidates is [] || step >= _compensations[0].Number)
        {
            return [];
        }

        if (step == 0)
        {
            return Candidates.ConvertAll(one => one.Number);
        }

        // A later step without ids runs again in the same way, whether or not it was undone.
        if (
            Candidates.Find(one => one.Number == step) is { } first
            && (
                (completed is [_] && first.HasIds)
                || !Candidates.Exists(one => one.Number > step && one.HasIds)
            )
        )
        {
            return [step];
        }

        obstacle = AskForNames(completed[0]);
        return [];
    }

    private string? Check(long named, long step)
    {
        if (_compensations is [] || !steps.Exists(one => one.Number == named && CanBeUndone(one)))
        {
            return $"No compensation of the workflow '{run.Id}' can have undone step {named}. Name only "
                + "steps, calls and writes that may have had an effect before a compensation.";
        }

        return named < step
            ? $"A retry of the workflow '{run.Id}' from step {step} would keep the undone step {named}. "
                + $"Retry from step {named} or an earlier one."
            : null;
    }

    private bool CanBeUndone(WorkflowStep step) =>
        step.Number < _compensations[0].Number
        && step.HasEffects
        && (step.FailedAfter == 0 || step.IsInDoubt);

    private List<WorkflowStep> FindCandidates()
    {
        var declared = _compensations.SelectMany(one => one.Undoes!.Steps).ToHashSet();
        return steps.FindAll(one => CanBeUndone(one) && !declared.Contains(one.Number));
    }

    private string AskForNames(WorkflowStep compensation)
    {
        var listed = Candidates.Take(ListedMax).Select(one => $"{one.Number} ('{one.Name}')");
        var choice = Candidates is [] ? "none" : string.Join(", ", listed);
        var more = Candidates.Count > ListedMax ? ", ..." : "";
        return $"The compensation at step {compensation.Number} of the workflow '{run.Id}' comes from "
            + "OnFailure, so the history does not show which step it has undone. Retry it by its id, "
            + $"and name the undone steps (possible: {choice}{more}) "
            + "with RetryUndoneAsync or --undone. Or restart it from step 0, which gives all these steps "
            + "new ids. In the code, use Compensable.";
    }
}
