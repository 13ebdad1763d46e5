using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>Finds timers, threads and blocking waits in workflow code.</summary>
internal static class UnrecordedWaits
{
    private const string Task = "System.Threading.Tasks.Task";

    /// <inheritdoc cref="UnrepeatableValues.Check"/>
    public static Diagnostic? Check(IOperation operation, string flow, WorkflowCode code) =>
        MemberUse.Of(operation) is not { } use ? null
        : FixOfThread(use, flow) is { } fix ? use.Report(Rules.WorkflowThread, fix)
        : use is { Type: "System.Threading.CancellationTokenSource", Member.Name: "CancelAsync" }
            ? use.Report(Rules.ResumesElsewhere, "use 'Cancel'")
        : FixOfBlocking(use, code) is { } instead ? use.Report(Rules.WorkflowBlocks, instead)
        : null;

    private static string? FixOfThread(MemberUse use, string flow) =>
        $"{use.Type}.{use.Member.Name}" switch
        {
            $"{Task}.Delay"
            or "System.Threading.Thread.Sleep"
            or "System.TimeProvider.CreateTimer"
            or $"System.Threading.Timer.{MemberUse.New}"
            or $"System.Threading.PeriodicTimer.{MemberUse.New}"
            or $"System.Timers.Timer.{MemberUse.New}" => $"use 'await {flow}.Sleep(time)'",
            $"{Task}.Run"
            or $"{Task}.Start"
            or "System.Threading.Tasks.TaskFactory.StartNew"
            or $"System.Threading.Thread.{MemberUse.New}"
            or "System.Threading.ThreadPool.QueueUserWorkItem"
            or "System.Threading.ThreadPool.UnsafeQueueUserWorkItem" =>
                $"run the code in '{flow}.Step'",
            _ when use.Type == "System.Threading.Tasks.Parallel"
                    || use.Member.Name == "AsParallel" =>
                $"call '{flow}.Step' for each item, and await 'Task.WhenAll'",
            $"{Task}.ContinueWith"
                when !use.Parameters.Any(one => one.Type.Name == "TaskScheduler") =>
                "await the task, and then run the code",
            $"{Task}.WaitAsync"
            or "System.Threading.SemaphoreSlim.WaitAsync"
            or $"System.Threading.CancellationTokenSource.{MemberUse.New}"
            or "System.Threading.CancellationTokenSource.CancelAfter"
                when use.Parameters.Any(IsTimeout) =>
                $"for a timeout, use '{flow}.Race' or 'Task.WhenAny' with '{flow}.Sleep(time)'",
            _ => null,
        };

    private static bool IsTimeout(IParameterSymbol parameter) =>
        parameter.Type is { Name: "TimeSpan" } or { SpecialType: SpecialType.System_Int32 };

    private static string? FixOfBlocking(MemberUse use, WorkflowCode code) =>
        (use.Type, use.Member.Name) switch
        {
            (Task, "WaitAll") => "await Task.WhenAll",
            (Task, "WaitAny") => "await Task.WhenAny",
            (Task, "Result" or "Wait") or (_, "GetResult") when IsUnfinished(use.Receiver, code) =>
                "await",
            _ => null,
        };

    /// <summary>
    /// Returns whether an expression is the task of a workflow step that has certainly not been awaited
    /// yet.
    /// </summary>
    private static bool IsUnfinished(IOperation? task, WorkflowCode code) =>
        task?.WithoutConversions() switch
        {
            ILocalReferenceOperation variable => code.OriginOf(variable)
                is IInvocationOperation origin
                && IsFirstUse(variable, origin, code)
                && IsUnfinished(origin, code),
            IInvocationOperation call when MemberUse.Of(call) is { } use => use.Member.Name switch
            {
                "GetAwaiter" or "ConfigureAwait" => IsUnfinished(use.Receiver, code),
                "WhenAll" when use.Type == Task => TasksIn(call)
                    .Any(one => IsUnfinished(one, code)),
                "WhenAny" when use.Type == Task => TasksIn(call)
                    .All(one => IsUnfinished(one, code)),
                _ => use.GetsContext && call.Type.IsAwaitable(),
            },
            _ => false,
        };

    private static IEnumerable<IOperation> TasksIn(IInvocationOperation call) =>
        call.Arguments.SelectMany(argument =>
            argument.Value.WithoutConversions() switch
            {
                ICollectionExpressionOperation list => list.Elements,
                IArrayCreationOperation { Initializer: { } array } => array.ElementValues,
                var other => ImmutableArray.Create(other),
            }
        );

    /// <summary>
    /// Returns whether a reference is the first use of a local variable, with no <c>await</c> between
    /// the declaration and this use.
    /// </summary>
    private static bool IsFirstUse(
        ILocalReferenceOperation variable,
        IOperation origin,
        WorkflowCode code
    )
    {
        var operations = code.OperationsAround(variable.Local).ToList();
        if (!operations.Contains(variable))
        {
            return false;
        }

        // If the variable is used in a loop, search the whole loop. An await at the end of the loop
        // runs before the next iteration uses the variable.
        var loop = variable
            .Ancestors()
            .LastOrDefault(one =>
                one is ILoopOperation && !one.Syntax.Span.Contains(origin.Syntax.Span)
            );
        var (from, to) = (
            origin.Syntax.Span.End,
            loop?.Syntax.Span.End ?? variable.Syntax.SpanStart
        );
        return !operations.Any(one =>
            one != variable
            && one.Syntax.SpanStart >= from
            && one.Syntax.SpanStart < to
            && (
                one is IAwaitOperation or IForEachLoopOperation { IsAsynchronous: true }
                || (
                    one is ILocalReferenceOperation other
                    && SymbolEqualityComparer.Default.Equals(other.Local, variable.Local)
                )
            )
        );
    }
}
