using Waverless.Runtime.Managed;

namespace Waverless.Workflows;

/// <summary>The settings that only workflows have.</summary>
public static class WorkflowFunctionBuilderExtensions
{
    /// <summary>
    /// Declares an exception that fails the workflow and runs its compensations. Any other exception
    /// than <see cref="StepFailedException"/> holds the workflow until its code is corrected.
    /// </summary>
    /// <typeparam name="TException">Type of the exception, or one of its base types.</typeparam>
    /// <param name="workflow">The workflow's builder.</param>
    public static FunctionBuilder FailsOn<TException>(this FunctionBuilder workflow)
        where TException : Exception => workflow.FailsOn(typeof(TException));

    /// <summary>
    /// Lets libraries that use <c>ConfigureAwait(false)</c> await the workflow's steps. While the workflow's
    /// code runs, its continuations are kept from the thread pool, which needs private members of .NET.
    /// </summary>
    /// <param name="workflow">The workflow's builder.</param>
    public static FunctionBuilder AwaitsLibraries(this FunctionBuilder workflow) =>
        Change(workflow, settings => settings with { AwaitsLibraries = true });

    /// <summary>
    /// Makes a run from before 2.0.0 need attention if changed code passes other values to a recorded call
    /// or step, as every later run does. Otherwise, that run continues with the recorded result, and lists
    /// the step in <see cref="Workflow.ChangedInputs"/>.
    /// </summary>
    /// <param name="workflow">The workflow's builder.</param>
    public static FunctionBuilder HoldsOnChangedInput(this FunctionBuilder workflow) =>
        Change(workflow, settings => settings with { HoldsOnChangedInput = true });

    internal static FunctionBuilder FailsOn(this FunctionBuilder workflow, Type exception) =>
        Change(
            workflow,
            settings => settings with { Failures = [.. settings.Failures, exception] }
        );

    private static FunctionBuilder Change(
        FunctionBuilder workflow,
        Func<WorkflowSettings, WorkflowSettings> change
    )
    {
        ArgumentNullException.ThrowIfNull(workflow);
        workflow.Change(declared =>
            declared with
            {
                WorkflowSettings = change(declared.WorkflowSettings ?? WorkflowSettings.Default),
            }
        );
        return workflow;
    }
}
