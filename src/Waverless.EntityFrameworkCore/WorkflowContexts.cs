using System.Collections.Concurrent;
using System.Data;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.EntityFrameworkCore;

/// <summary>Keeps a context that was injected into a workflow from losing the changes of steps.</summary>
/// <remarks>It cannot join a step, because parallel steps and further attempts would share it.</remarks>
internal sealed class WorkflowContexts(DbContext context)
{
    public const string Advice =
        "A context that is injected into a workflow belongs to no step. Inside the step, get the context "
        + "or its service from flow.Services, or from an injected IDbContextFactory.";

    // The step that has changed each entity, if the change needed no detection.
    private readonly ConcurrentDictionary<object, StepScope> _writers = new(
        ReferenceEqualityComparer.Instance
    );
    private readonly HostTransactions.Source _source = HostContexts.SourceOf(context);

    private bool _isWatching;

    private static StepScope? Step =>
        InvocationResources.Running is { } turn ? StepScope.Of(turn) : null;

    /// <summary>Has an effect only in the scope of a workflow's own code.</summary>
    public static void Watch(DbContext context, IServiceProvider scope)
    {
        var reuse = scope.GetService<ScopeReuse>();
        reuse?.Add(() => TryReset(context));
        if (reuse is not null && InvocationResources.Running is { Call.Function.IsWorkflow: true })
        {
            reuse.StepsChanged += new WorkflowContexts(context).Check;
        }
    }

    /// <summary>A waiting workflow must keep neither outdated entities nor a connection.</summary>
    private static bool TryReset(DbContext context)
    {
        context.ChangeTracker.Clear();
        return !context.Database.IsRelational()
            || context.Database.GetDbConnection().State == ConnectionState.Closed;
    }

    private void Check(StepMoment moment)
    {
        if (_source.Find() is not { } own)
        {
            return;
        }

        if (moment == StepMoment.FirstStarting)
        {
            Begin();
        }
        else if (
            moment == StepMoment.LastEnded
                ? own.HasUnsavedChanges
                : _writers.Any(one =>
                    one.Value == Step && context.Entry(one.Key).State != EntityState.Detached
                )
        )
        {
            // A retry would succeed without the changes of a parallel step.
            context.ChangeTracker.Clear();
            throw new StepFailedException(
                $"'{own.Name}' has unsaved changes at the end of a step. {Advice}"
            );
        }
    }

    private void Begin()
    {
        if (!_isWatching)
        {
            _isWatching = true;
            context.ChangeTracker.Tracked += (_, change) => Track(change.Entry);
            context.ChangeTracker.StateChanged += (_, change) => Track(change.Entry);
        }

        _writers.Clear();
    }

    private void Track(EntityEntry entry)
    {
        if (entry.State is EntityState.Unchanged or EntityState.Detached)
        {
            _writers.TryRemove(entry.Entity, out _);
        }
        else if (Step is { } step)
        {
            _writers[entry.Entity] = step;
        }
    }
}
