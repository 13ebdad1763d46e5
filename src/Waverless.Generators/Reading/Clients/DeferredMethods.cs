using Microsoft.CodeAnalysis;
using Waverless.Generators.Models;

namespace Waverless.Generators.Reading.Clients;

/// <summary>Creates the methods of a client that send messages and jobs, and start workflows.</summary>
internal static class DeferredMethods
{
    private const string Queue = "global::Waverless.Runtime.QueueCalls";
    private const string Token = $"{Names.Token} @ct = default";

    /// <summary>Returns the methods for a function. Empty if it accepts no messages.</summary>
    public static IEnumerable<DeferredMethod> Read(
        IMethodSymbol method,
        FunctionMethod function,
        JsonTypes json
    )
    {
        var name = method.Name.EndsWith("Async", StringComparison.Ordinal)
            ? method.Name[..^"Async".Length]
            : method.Name;
        var index = function.Arguments.ToList().FindIndex(one => one.Source == Argument.Payload);
        var input = index < 0 ? null : Parameter.Of(method.Parameters[index]);
        return function.Workflow is not null
                ? OfWorkflow(method, function.Address, name, input, json)
            : method.Find(Names.Queue) is not null && AcceptsMessages(method, function, input)
                ? OfQueue(method, function.Address, name, input, json)
            : [];
    }

    /// <summary>Returns false if the function needs more than a message can contain.</summary>
    private static bool AcceptsMessages(
        IMethodSymbol method,
        FunctionMethod function,
        Parameter? input
    ) =>
        (input is null || Names.Of(input.Type) is not (Names.Stream or Names.PipeReader))
        && method
            .Parameters.Zip(
                function.Arguments,
                (one, argument) =>
                    argument.Members.Count == 0
                    && (
                        argument.Source is null or Argument.Payload
                        || ParameterShape.IsOptional(Parameter.Of(one))
                    )
            )
            .All(isSatisfied => isSatisfied);

    private static IEnumerable<DeferredMethod> OfQueue(
        IMethodSymbol method,
        string address,
        string name,
        Parameter? input,
        JsonTypes json
    )
    {
        var (declaration, variable) = Declare(input);
        var payload =
            "new global::Waverless.Invocations.FunctionInput()"
            + (input is null ? "" : ClientMethods.InputOf(input, variable, Argument.Payload, json));
        var (result, _, metadata) = ClientMethods.ResultOf(method, json);
        var signature = input is null ? "" : Names.Of(input.Type);
        yield return new DeferredMethod(
            address,
            $"Sends a message to <c>{address}</c>.",
            Names.Task,
            $"Enqueue{name}Async",
            signature,
            $"{declaration}global::Waverless.Kv.MessageOptions? @options = null, {Token}",
            $"{Queue}.EnqueueAsync(_caller, \"{address}\", {payload}, @options, @ct)"
        );
        yield return new DeferredMethod(
            address,
            $"Enqueues a job for <c>{address}</c>.",
            $"{Names.Task}<global::Waverless.Runtime.JobHandle<{result}>>",
            $"Enqueue{name}JobAsync",
            signature,
            $"{declaration}global::Waverless.Jobs.JobOptions? @options = null, {Token}",
            $"{Queue}.EnqueueJobAsync<{result}>(_caller, \"{address}\", {payload}, "
                + $"{metadata ?? "null"}, @options, @ct)"
        );
    }

    private static IEnumerable<DeferredMethod> OfWorkflow(
        IMethodSymbol method,
        string address,
        string name,
        Parameter? input,
        JsonTypes json
    )
    {
        string MetadataOf(ITypeSymbol? type) =>
            type is not null && json.Accepts(type)
                ? ClientMethods.MetadataOf(type, json)
                : WorkflowReader.TextJson;

        var (declaration, variable) = Declare(input);
        var inputType = input is null ? "string" : Names.Of(input.Type);
        var value = ReturnValueReader.ValueOf(method);
        var result = value is null ? Names.Result : Names.OfNullable(value);
        var metadata = value is null ? "null" : MetadataOf(value);
        var handle = $"global::Waverless.Workflows.WorkflowHandle<{result}>";
        yield return new DeferredMethod(
            address,
            $"Starts a workflow of <c>{address}</c>.",
            $"{Names.Task}<{handle}>",
            $"Start{name}Async",
            input is null ? "" : inputType,
            $"{declaration}global::Waverless.Workflows.WorkflowOptions? @options = null, {Token}",
            $"{Names.WorkflowCalls}.StartAsync<{inputType}, {result}>(_caller, \"{address}\", "
                + $"{variable}, {MetadataOf(input?.Type)}, {metadata}, @options, @ct)"
        );
        yield return new DeferredMethod(
            address,
            $"Returns a handle for an existing workflow of <c>{address}</c>.",
            handle,
            $"Get{name}",
            "string",
            "string @id",
            $"{Names.WorkflowCalls}.Get<{result}>(_caller, \"{address}\", @id, {metadata})"
        );
    }

    /// <summary>Returns the declaration of the input parameter with a comma, and its name.</summary>
    private static (string Declaration, string Variable) Declare(Parameter? input)
    {
        if (input is null)
        {
            return ("", "null");
        }

        var name = input.Name is "options" or "ct" ? "@input" : $"@{input.Name}";
        var value = input.HasExplicitDefaultValue
            ? $" = {ParameterShape.DefaultValueOf(input)}"
            : "";
        return ($"{Names.OfNullable(input.Type)} {name}{value}, ", name);
    }
}
