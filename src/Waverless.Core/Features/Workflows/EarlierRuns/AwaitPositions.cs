using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Waverless.Workflows;

/// <summary>Replaces the positions in a step's stack trace by the positions of its awaits.</summary>
/// <remarks>
/// In optimized code, a stack trace names the right methods, but can show any position in them. The
/// state of a suspended method is exact.
/// </remarks>
internal sealed class AwaitPositions(InferredRun run)
{
    private readonly List<(Task Ended, StepOrigin Origin)> _begun = [];
    private readonly Dictionary<string, CodeFrame[]> _sites = [];
    private (int Position, List<StepOrigin> Steps, int StepsMax) _trial;

    private static FieldInfo? Continuation { get; } =
        typeof(Task).GetField(
            "m_continuationObject",
            BindingFlags.Instance | BindingFlags.NonPublic
        );

    /// <summary>Corrects the frames of a step as soon as its callers are suspended.</summary>
    public void Watch(OpenStep step, StepOrigin origin)
    {
        if (origin.Frames is [_, ..])
        {
            _begun.Add((step.Ended, origin));
            run.Scheduler.Suspended ??= CorrectBegun;
        }
    }

    /// <summary>Corrects the frames of the step that the running code requests.</summary>
    public void Predict(StepOrigin step)
    {
        if (step is { Frames: [_, ..] frames, Key.Kind: not HistoryKind.Write })
        {
            var site = string.Concat(frames.Select(frame => $"{frame}{frame.NativeOffset} "));
            step.Frames = _sites[site] =
                _sites.GetValueOrDefault(site) ?? FindInTrial(step)?.Frames ?? frames;
        }
    }

    /// <summary>Returns the awaits that depend on an open or requested step.</summary>
    public List<CodeFrame> AwaitsOf(StepOrigin step) =>
        step.Awaits ?? FindInTrial(step)?.Awaits ?? [];

    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2075",
        Justification = "Reads only a field that .NET uses."
    )]
    private static void AddAwaits(Task? task, List<CodeFrame> awaits, HashSet<Task> seen)
    {
        var next = task is null ? null : Continuation?.GetValue(task);
        foreach (var one in next as List<object?> ?? [next])
        {
            if (PoolDiversion.MethodOf(one) is Task waiting && seen.Add(waiting))
            {
                var method = waiting.GetType().GetField("StateMachine")?.GetValue(waiting);
                if (method is not null && CodeFrame.OfSuspended(method) is { } frame)
                {
                    awaits.Add(frame);
                }

                AddAwaits(waiting, awaits, seen);
            }
        }
    }

    private StepOrigin? FindInTrial(StepOrigin step)
    {
        if (step.Key.Kind == HistoryKind.Write)
        {
            return null;
        }

        if (_trial.Position != step.Position || _trial.StepsMax <= step.Ordinal)
        {
            var count = (step.Ordinal * 2) + 1;
            _trial = (step.Position, TrialRun.Refuse(run, step.Position, count), count);
        }

        return _trial.Steps.ElementAtOrDefault(step.Ordinal) is { } tried && tried.Key == step.Key
            ? tried
            : null;
    }

    private void CorrectBegun()
    {
        foreach (var (ended, origin) in _begun)
        {
            var (awaits, frames, next) = (origin.Awaits = [], origin.Frames!.ToArray(), 0);
            AddAwaits(ended, awaits, []);
            foreach (var branch in origin.Branch?.WithParents().Where(one => one.IsInRace) ?? [])
            {
                AddAwaits(run.Branches.RaceOf(branch), awaits, []);
            }

            for (var index = 0; index < frames.Length; index++)
            {
                var type = frames[index].Method.DeclaringType!;
                var found = awaits.FindIndex(
                    next,
                    one => one.Type!.HasSameMetadataDefinitionAs(type)
                );
                if (found >= 0)
                {
                    frames[index] = awaits[found] with { Method = frames[index].Method };
                    next = found + 1;
                }
            }

            origin.Frames = frames;
        }

        _begun.Clear();
    }
}
