using System.Data;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Workflows;

namespace Waverless.EntityFrameworkCore;

/// <summary>Keeps a context that was injected into a workflow from losing changes.</summary>
/// <remarks>It cannot join a step, because parallel steps and further attempts would share it.</remarks>
internal static class WorkflowContexts
{
    public const string Advice =
        "A context that is injected into a workflow belongs to no step. Inside the step, get the context "
        + "or its service from flow.Services, or from an injected IDbContextFactory.";

    /// <summary>Has an effect only in the scope of a workflow's own code.</summary>
    public static void Watch(DbContext context, IServiceProvider scope)
    {
        if (scope.GetService<ScopeReuse>() is { } reuse)
        {
            reuse.Add(() => TryReset(context));
            reuse.StepsReturned += () => RefuseChanges(context);
        }
    }

    private static void RefuseChanges(DbContext context)
    {
        if (HostContexts.SourceOf(context).Find() is { HasUnsavedChanges: true } changed)
        {
            context.ChangeTracker.Clear();

            // A retry would succeed without the changes of a parallel step.
            throw new StepFailedException(
                $"'{changed.Name}' has unsaved changes at the end of a step. {Advice}"
            );
        }
    }

    /// <summary>A waiting workflow must keep neither outdated entities nor a connection.</summary>
    private static bool TryReset(DbContext context)
    {
        context.ChangeTracker.Clear();
        return !context.Database.IsRelational()
            || context.Database.GetDbConnection().State == ConnectionState.Closed;
    }
}
