using Waverless.Generators.Models;
using Waverless.Generators.Reading;

namespace Waverless.Generators.Writing;

/// <summary>Writes the handler of a function.</summary>
internal static class MethodWriter
{
    public const string Middleware = "global::Waverless.Runtime.Middleware.MiddlewareBinding";

    private const string Result = "global::Waverless.Invocations.InvocationResult";
    private const string Context = "global::Waverless.Runtime.FunctionContext context";
    private const string Task = $"global::System.Threading.Tasks.ValueTask<{Result}>";

    /// <summary>
    /// Returns the name of the handler. The hash distinguishes overloads. A position would change
    /// with other functions, and hot reload matches methods by name.
    /// </summary>
    public static string NameOf(FunctionMethod function) =>
        $"{function.Method}_{Names.Hash([function.Address, function.Lookup])}";

    public static void Write(CodeText code, FunctionSet set, FunctionMethod function)
    {
        if (function.Workflow is { } workflow)
        {
            WriteWorkflow(code, set, function, workflow, NameOf(function));
            return;
        }

        var kind = function.IsAsync ? "static async" : "static";
        var name = NameOf(function);
        code.Open($"private {kind} {Task} {name}({Context})");
        if (function.Job is { } job)
        {
            var stored = string.Concat(
                job.Parameters.Where(one => !one.IsStream)
                    .Select(one => $", {Names.Literal(one.Name)}")
            );
            code.Line($"var stored = await {Names.JobArguments}.ReadAsync(context{stored});");
        }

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

        var values = $"new object?[] {{ {string.Join(", ", names)} }}";
        code.Open($"if ({Middleware}.IsUsed(context))")
            .Line($"if ({Middleware}.TryDefer(context, {values}, Call, Respond)) return default;")
            .Open($"static async {Names.ValueTask}<object?> Call({Context}, object?[] all)");
        WriteCall(
            code,
            set,
            function,
            function.Arguments.Select((argument, i) => $"({argument.Type})all[{i}]!")
        );
        code.Line(function.ValueType is null ? "return null;" : "return answer;").Close();
        code.Open($"{kind} {Task} Respond({Context}, object? value)");
        if (function.ValueType is { } type)
        {
            code.Line($"var answer = ({type})value!;");
        }

        WriteReturn(code, function);
        code.Close();
        WriteCall(code, set, function, names);
        WriteReturn(code, function);
    }

    private static void WriteCall(
        CodeText code,
        FunctionSet set,
        FunctionMethod function,
        IEnumerable<string> names
    )
    {
        var call =
            $"{Target(code, set, function, "context")}.@{function.Method}({string.Join(", ", names)})";
        call = function.Response switch
        {
            { IsAwaited: false } => call,
            { Result: null } => $"await global::Waverless.Runtime.ReturnedTask.Unwrap({call})",
            _ => $"await {call}",
        };
        code.Line(function.Response.Result is null ? $"{call};" : $"var answer = {call};");
    }

    private static void WriteReturn(CodeText code, FunctionMethod function)
    {
        var result = function.Response.Result ?? $"{Result}.Completed()";
        code.Line(function.IsAsync ? $"return {result};" : $"return new {Task}({result});").Close();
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

        if (function.Job is { } job)
        {
            var types = string.Join(", ", function.Arguments.Select(argument => argument.Type));
            var action = types is "" ? "global::System.Action" : $"global::System.Action<{types}>";
            var bind = job.CanBeAsyncVoid
                ? $", static one => new {action}(one.@{function.Method})"
                : "";
            return $"{Names.JobBinding}.Resolve<{set.Type}>(context.Services{bind})";
        }

        code.Line(
            "var instance = global::Microsoft.Extensions.DependencyInjection"
                + $".ServiceProviderServiceExtensions.GetRequiredService<{set.Type}>({context}.Services);"
        );
        return "instance";
    }
}
