using Microsoft.CodeAnalysis;
using Waverless.Generators.Models;

namespace Waverless.Generators.Reading;

/// <summary>Reads the parameters and the result of a method with <c>[Workflow]</c>.</summary>
internal sealed class WorkflowReader(
    IMethodSymbol method,
    JsonTypes json,
    PlaceholderNames placeholders,
    List<Finding> findings
)
{
    /// <summary>Expression for the JSON metadata of strings.</summary>
    public const string TextJson = $"{Names.WorkflowCalls}.Text";

    private readonly RequestArgument _request = RequestArgument.Of(method, findings);
    private Parameter? _input;

    /// <summary>Arguments of the call, in order. The variable <c>flow</c> is the context.</summary>
    public List<Argument> Arguments { get; } = [];

    /// <summary>Builder calls that declare the required services.</summary>
    public List<string> RequiredServices { get; } = [];

    private string Variable => _input is null || ParameterShape.IsOptional(_input) ? "_" : "input";

    /// <summary>Returns whether a method has a parameter of type <c>WorkflowContext</c>.</summary>
    public static bool HasContext(IMethodSymbol method) =>
        method.Parameters.Any(one => Names.Of(one.Type) == Names.WorkflowContext);

    /// <summary>Reads the method and reports errors.</summary>
    public WorkflowModel Read()
    {
        if (ValidateMethod() is { } reason)
        {
            Report(method, reason);
        }

        foreach (var parameter in method.Parameters.Select(Parameter.Of))
        {
            if (Add(parameter) is { } refusal)
            {
                Report(parameter.Symbol, $"the parameter '{parameter.Name}' {refusal}");
            }
        }

        var result = ReturnValueReader.ValueOf(method);
        return new WorkflowModel(
            _input is null ? "string" : Names.Of(_input.Type),
            _input is null ? TextJson : MetadataOf(_input.Type),
            Variable,
            result is null ? null : Names.Of(result),
            result is null ? null : MetadataOf(result),
            method.ReturnType.Name == "ValueTask"
        );
    }

    private string? ValidateMethod()
    {
        var result = ReturnValueReader.ValueOf(method);
        var settings = method.Find(Names.Function)?.NamedArguments ?? [];
        return !HasContext(method) ? "expected a parameter of type WorkflowContext"
            : method.ReturnsVoid || SymbolEqualityComparer.Default.Equals(result, method.ReturnType)
                ? "expected a method that returns a Task or a ValueTask"
            : result is not null && !IsJson(result) ? $"for its result, {AddToContext(result)}"
            : method.Find(Names.Batch) is not null
                ? "a workflow handles one message at a time; remove [Batch]"
            : settings.Any(one => one.Key == "Commit" && IsImmediate(one.Value))
                ? "a workflow commits its progress with each message; remove CommitMode.Immediate"
            : FindHiddenFailure() is { } hidden
                ? $"generated code cannot name '{hidden.Name}' from [FailsOn]; make the type internal"
            : null;
    }

    private ITypeSymbol? FindHiddenFailure() =>
        SettingsReader
            .SourcesOf(method)
            .SelectMany(SettingsReader.SettingsOf)
            .Where(one => SettingsReader.NameOf(one) == "FailsOn")
            .Select(one => one.ConstructorArguments.FirstOrDefault().Value as ITypeSymbol)
            .FirstOrDefault(type => !SettingsReader.IsVisible(type, method.ContainingAssembly));

    public static bool IsImmediate(TypedConstant mode) =>
        mode.Type?.GetMembers("Immediate").FirstOrDefault() is IFieldSymbol immediate
        && Equals(immediate.ConstantValue, mode.Value);

    /// <summary>Adds the argument for a parameter. Returns the error, or null if there is none.</summary>
    private string? Add(Parameter parameter)
    {
        if (ParameterShape.Validate(parameter) is { } reason)
        {
            return reason;
        }

        var type = Names.Of(parameter.Type);
        if (type is Names.WorkflowContext or Names.Token)
        {
            Arguments.Add(new(type, type == Names.Token ? "flow.CancellationToken" : "flow"));
            return null;
        }

        if (
            ContextArgument.Read(parameter) is not null
            || ServiceArgument.IsTransaction(parameter.Type)
            || parameter.Type.Find(Names.Client) is not null
        )
        {
            return "belongs to one invocation, but a workflow runs in many; use the WorkflowContext";
        }

        if (
            ServiceArgument.IsMarked(parameter)
            || (
                parameter.Type.IsAbstract
                && !IsJson(parameter.Type)
                && PlainPayload.Read(parameter) is null
            )
        )
        {
            var service = ServiceArgument.Read(parameter, "flow.Services");
            RequiredServices.AddRange(service.Requirement is { } need ? [need] : []);
            Arguments.Add(new(type, service.Value));
            return null;
        }

        if (ValidateInput(parameter) is { } refusal)
        {
            return refusal;
        }

        _input = parameter;
        Arguments.Add(new(type, Variable) { Source = Argument.Payload });
        return null;
    }

    private string? ValidateInput(Parameter parameter) =>
        parameter.IsGroup || _request.Contains(parameter) || placeholders.Contains(parameter.Name)
            ? "reads a part of a request or a key, but a workflow receives only the payload; start the "
                + "workflow from a function"
        : !IsJson(parameter.Type)
            ? $"is neither the input nor a service; {AddToContext(parameter.Type)}, or add [Inject]"
        : _input is not null ? $"is a second input after '{_input.Name}'; combine them in one type"
        : parameter is { HasExplicitDefaultValue: true, ExplicitDefaultValue: not null }
            ? "has a default value, which a workflow does not receive; make the parameter nullable"
        : placeholders.HasTriggers && Names.Of(parameter.Type) != "string"
            ? "is JSON, but the input from a key trigger is the key; expected a string"
        : ParameterRules.Apply(parameter, new Argument("", "")).IsValidated
            ? "has a validation attribute, which a workflow does not check; put the attribute on a "
                + "member of the input"
        : null;

    private bool IsJson(ITypeSymbol type) => Names.Of(type) == "string" || json.Accepts(type);

    private string AddToContext(ITypeSymbol type) =>
        $"add [JsonSerializable(typeof({Names.Short(type)}))] to {json.Name}";

    private string MetadataOf(ITypeSymbol type) =>
        json.Accepts(type) ? json.Metadata(type) : TextJson;

    private void Report(ISymbol at, string reason) =>
        findings.Add(
            Finding.At(Rules.BadWorkflow, at.Locations.FirstOrDefault(), method.Name, reason)
        );
}
