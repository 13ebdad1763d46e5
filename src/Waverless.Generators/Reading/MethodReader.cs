using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Waverless.Apps;
using Waverless.Generators.Models;

namespace Waverless.Generators.Reading;

/// <summary>Reads the declaration of a function from a C# method.</summary>
internal sealed class MethodReader(
    IMethodSymbol method,
    string app,
    JsonTypes json,
    List<Finding> findings
)
{
    /// <summary>Reads the method and reports errors.</summary>
    /// <param name="needs">Services that the constructor of the class requires.</param>
    /// <returns>Null if the method is not a function or is invalid.</returns>
    public FunctionMethod? Read(IReadOnlyList<string> needs)
    {
        if (method.Find(Names.Job) is not null)
        {
            return null;
        }

        if (!Names.TriggerAttributes.Any(name => method.Find(name) is not null))
        {
            // A method with only these attributes can be a step or a delegate.
            if (
                SettingsReader
                    .SettingsOf(method)
                    .Any(one => !one.Is(Names.Limit) && !one.Is(Names.PartitionBy))
            )
            {
                Report(Rules.MissingTrigger, method.Name);
            }

            return null;
        }

        if (Validate(method) is { } reason)
        {
            Report(Rules.BadMethod, method.Name, reason);
            return null;
        }

        var function = FunctionName.Of(method);
        if (NameRules.RefuseFunction(function) is { } refusal)
        {
            Report(Rules.BadName, function, refusal);
            return null;
        }

        var before = findings.Count;
        var placeholders = PlaceholderNames.Of(method, findings);
        if (method.Find(Names.Workflow) is not null)
        {
            var workflow = ReadWorkflow(function, placeholders, needs);
            return findings.Skip(before).All(found => found.Descriptor == Rules.MissingPartitionKey)
                ? workflow
                : null;
        }

        if (WorkflowReader.HasContext(method))
        {
            Report(Rules.BadWorkflow, method.Name, "it has a WorkflowContext, but no [Workflow]");
            return null;
        }

        placeholders.ReportUnbound(method, findings);
        var stage = new StageReader(method, json, findings);
        var reader = new ParametersReader(method, json, placeholders, stage, findings);
        var parameters = reader.Read();
        var response = stage.ReadResponse();
        SettingsReader.CheckPatterns(method, findings);
        if (findings.Skip(before).Any(found => found.Descriptor != Rules.UnboundPlaceholder))
        {
            return null;
        }

        var settings = SettingsReader
            .Read(method, new(method, parameters.Arguments, findings))
            .Concat(SensitiveMembers.Read(method, json))
            .Concat(method.IsStatic ? [] : needs)
            .Concat(parameters.RequiredServices)
            .Concat(reader.IsHttp ? [DeclaredBy(method)] : [])
            .Distinct();
        return new FunctionMethod(
            $"{app}/{function}",
            method.Name,
            method.IsStatic,
            new EquatableArray<Argument>([.. parameters.Arguments]),
            response!,
            new EquatableArray<string>([.. settings])
        )
        {
            Builder = stage.Builder,
            Lookup = LookupOf(method),
            ValueType = ReturnValueReader.ValueOf(method) is { } value ? Names.Of(value) : null,
        };
    }

    private FunctionMethod ReadWorkflow(
        string function,
        PlaceholderNames placeholders,
        IReadOnlyList<string> needs
    )
    {
        var reader = new WorkflowReader(method, json, placeholders, findings);
        var workflow = reader.Read();
        SettingsReader.CheckPatterns(method, findings);
        var settings = SettingsReader
            .Read(method, new(method, reader.Arguments, findings))
            .Concat(SensitiveMembers.Read(method, json))
            .Concat(method.IsStatic ? [] : needs)
            .Concat(reader.RequiredServices)
            .Concat(method.TakesRequests() ? [DeclaredBy(method)] : [])
            .Distinct();
        return new FunctionMethod(
            $"{app}/{function}",
            method.Name,
            method.IsStatic,
            new EquatableArray<Argument>([.. reader.Arguments]),
            new ResponseModel(IsAwaited: true, Result: null),
            new EquatableArray<string>([.. settings])
        )
        {
            Workflow = workflow,
            Lookup = LookupOf(method),
        };
    }

    /// <summary>
    /// Returns the builder call that passes the method, whose attributes the host reads. The constant
    /// arguments make a trimmer keep those attributes. The overridden and implemented methods are passed
    /// first, only so that their attributes are kept too.
    /// </summary>
    private static string DeclaredBy(IMethodSymbol method)
    {
        var implemented = method
            .ContainingType.AllInterfaces.SelectMany(one => one.GetMembers(method.Name))
            .OfType<IMethodSymbol>()
            .Where(one =>
                SymbolEqualityComparer.Default.Equals(
                    method.ContainingType.FindImplementationForInterfaceMember(one),
                    method
                )
            );
        return string.Concat(
                implemented
                    .Append(method.OverriddenMethod)
                    .OfType<IMethodSymbol>()
                    .Select(DeclaredBy)
            ) + $".DeclaredBy({LookupOf(method)})";
    }

    /// <summary>Returns an expression that finds a method by reflection.</summary>
    public static string LookupOf(IMethodSymbol method)
    {
        const string Flags = "global::System.Reflection.BindingFlags";
        var types = method.Parameters.Select(one =>
            one.Type is IDynamicTypeSymbol ? "typeof(object)" : $"typeof({Names.Of(one.Type)})"
        );
        var kind = method.IsStatic ? "Static" : "Instance";
        return $"typeof({Names.Of(method.ContainingType)})"
            + $".GetMethod({Names.Literal(method.Name)}, 0, "
            + $"{Flags}.{kind} | {Flags}.Public | {Flags}.NonPublic | {Flags}.DeclaredOnly, "
            + $"null, new global::System.Type[] {{ {string.Join(", ", types)} }}, null)";
    }

    /// <summary>Returns why generated code cannot call a method. Null if it can.</summary>
    public static string? Validate(IMethodSymbol method)
    {
        var isAsyncVoid = method is { IsAsync: true, ReturnsVoid: true };
        return method.DeclaredAccessibility
                is not (
                    Accessibility.Public
                    or Accessibility.Internal
                    or Accessibility.ProtectedOrInternal
                )
                ? "it must be public or internal"
            : method.IsGenericMethod ? "it must not be generic"
            : method.MethodKind != MethodKind.Ordinary ? "expected an ordinary method"
            : isAsyncVoid ? "it is async void; expected async Task"
            : method.ReturnsByRef || method.ReturnsByRefReadonly ? "it returns a reference"
            : null;
    }

    private void Report(DiagnosticDescriptor rule, params string[] arguments) =>
        findings.Add(Finding.At(rule, LocationOfName(), arguments));

    private Location? LocationOfName() =>
        method.DeclaringSyntaxReferences.FirstOrDefault()?.GetSyntax()
            is MethodDeclarationSyntax declaration
            ? declaration.Identifier.GetLocation()
            : method.Locations.FirstOrDefault();
}
