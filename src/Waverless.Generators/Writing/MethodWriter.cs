using Waverless.Generators.Models;
using Waverless.Generators.Reading;

namespace Waverless.Generators.Writing;

/// <summary>Writes the handler of a function.</summary>
internal static class MethodWriter
{
    private const string Result = "global::Waverless.Invocations.InvocationResult";
    private const string Task = $"global::System.Threading.Tasks.ValueTask<{Result}>";

    /// <summary>
    /// Returns the name of the handler. It contains a number, because methods can be overloaded.
    /// </summary>
    public static string NameOf(FunctionMethod function, int number) =>
        $"{function.Method}_{number}";

    public static void Write(CodeText code, FunctionSet set, FunctionMethod function, int number)
    {
        if (function.Workflow is { } workflow)
        {
            WriteWorkflow(code, set, function, workflow, NameOf(function, number));
            return;
        }

        var kind = function.IsAsync ? "private static async" : "private static";
        var name = NameOf(function, number);
        code.Open($"{kind} {Task} {name}(global::Waverless.Runtime.FunctionContext context)");
        var arguments = function
            .Arguments.Select((argument, i) => (argument, Local: $"argument{i}"))
            .ToList();
        var names = arguments.Select(one => one.Local);
        // The payload is read last, so that its validation errors are reported together with those of the
        // other parameters.
        foreach (var (argument, local) in arguments.OrderBy(one => one.argument.IsAwaited))
        {
            code.Line($"{argument.Type} {local} = {argument.Value};");
        }

        if (arguments.Exists(one => one.argument.IsValidated))
        {
            code.Line(ParameterRules.Throw);
        }

        var call =
            $"{Target(code, set, function, "context")}.@{function.Method}({string.Join(", ", names)})";
        call = function.Response.IsAwaited ? $"await {call}" : call;
        var result = function.Response.Result ?? $"{Result}.Completed()";
        code.Line(function.Response.Result is null ? $"{call};" : $"var answer = {call};")
            .Line(function.IsAsync ? $"return {result};" : $"return new {Task}({result});")
            .Close();
    }

    private static void WriteWorkflow(
        CodeText code,
        FunctionSet set,
        FunctionMethod function,
        WorkflowModel workflow,
        string name
    )
    {
        var task = workflow.Result is null ? Names.Task : $"{Names.Task}<{workflow.Result}>";
        var input = $"{workflow.Input} {workflow.Variable}";
        code.Open($"private static {task} {name}({Names.WorkflowContext} flow, {input})");
        var arguments = string.Join(", ", function.Arguments.Select(argument => argument.Value));
        var call = $"{Target(code, set, function, "flow")}.@{function.Method}({arguments})";
        code.Line($"return {call}{(workflow.IsValueTask ? ".AsTask()" : "")};").Close();
    }

    private static string Target(
        CodeText code,
        FunctionSet set,
        FunctionMethod function,
        string context
    )
    {
        if (function.IsStatic)
        {
            return set.Type;
        }

        code.Line(
            "var instance = global::Microsoft.Extensions.DependencyInjection"
                + $".ServiceProviderServiceExtensions.GetRequiredService<{set.Type}>({context}.Services);"
        );
        return "instance";
    }
}
