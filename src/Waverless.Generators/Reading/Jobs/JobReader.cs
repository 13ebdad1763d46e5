using Microsoft.CodeAnalysis;
using Waverless.Apps;
using Waverless.Generators.Models;
using Waverless.Generators.Reading.Entities;

namespace Waverless.Generators.Reading.Jobs;

/// <summary>Reads a method with <c>[Job]</c>.</summary>
internal sealed class JobReader(
    IMethodSymbol method,
    string app,
    JsonTypes json,
    List<Finding> findings
)
{
    /// <summary>App of the jobs whose type has no <c>[Functions]</c>.</summary>
    public const string DefaultApp = "jobs";

    /// <summary>Returns the methods of a type that have <c>[Job]</c>.</summary>
    public static IEnumerable<IMethodSymbol> MethodsOf(INamedTypeSymbol type) =>
        type.GetMembers().OfType<IMethodSymbol>().Where(one => one.Find(Names.Job) is not null);

    /// <summary>Returns the name that a service shares with its interface, such as <c>Scanner</c>.</summary>
    public static string ServiceNameOf(INamedTypeSymbol type)
    {
        var hasPrefix =
            type is { TypeKind: TypeKind.Interface, Name.Length: > 1 }
            && type.Name[0] == 'I'
            && char.IsUpper(type.Name[1]);
        var outer = type.ContainingType is null ? "" : ServiceNameOf(type.ContainingType);
        return outer + type.Name.Substring(hasPrefix ? 1 : 0);
    }

    /// <summary>Returns the sequences of the service types under which a class can be registered.</summary>
    public static IEnumerable<string> SequencesOf(INamedTypeSymbol type) =>
        from service in type.AllInterfaces.Concat(
            IndexReader.BasesOf(type).OfType<INamedTypeSymbol>()
        )
        where service.SpecialType != SpecialType.System_Object
        where !HasStaticAbstractMembers(service)
        where SettingsReader.IsVisible(service, type.ContainingAssembly)
        select $"typeof(global::System.Collections.Generic.IEnumerable<{Names.Of(service)}>)";

    /// <summary>Reads the method and reports errors. Returns null if the method is invalid.</summary>
    /// <param name="needs">Services that the constructor of the class requires.</param>
    public FunctionMethod? Read(IReadOnlyList<string> needs)
    {
        var location = method.Locations.FirstOrDefault();
        if ((MethodReader.Validate(method) ?? Validate()) is { } reason)
        {
            findings.Add(Finding.At(Rules.BadJob, location, method.Name, reason));
            return null;
        }

        var function = NameOf();
        if (NameRules.RefuseFunction(function) is { } refusal)
        {
            findings.Add(Finding.At(Rules.BadName, location, function, refusal));
            return null;
        }

        var before = findings.Count;
        var parameters = new JobParameters(method, json, findings);
        var arguments = parameters.Read();
        var response = new ReturnValueReader(method, json).Read(findings);
        SettingsReader.CheckPatterns(method, findings);
        if (findings.Count > before)
        {
            return null;
        }

        var limit = IsExclusive ? $"{app}.{function}" : null;
        var settings = SettingsReader
            .Read(method, new(method, arguments, findings))
            .Concat(SensitiveMembers.Read(method, json))
            .Concat(NeedsOfInstance(needs))
            .Concat(parameters.Settings)
            .Concat(limit is null ? [] : [$".Limit({Names.Literal(limit)})"])
            .Distinct();
        return new FunctionMethod(
            $"{app}/{function}",
            method.Name,
            method.IsStatic,
            new([.. arguments]),
            response!,
            new([.. settings])
        )
        {
            Lookup = MethodReader.LookupOf(method),
            ValueType = ReturnValueReader.ValueOf(method) is { } value ? Names.Of(value) : null,
            Job = new(IsPublic(method), limit, new([.. parameters.Stored]))
            {
                CanBeAsyncVoid = CanBeAsyncVoid,
            },
        };
    }

    // The check at run time needs an Action, which has at most 16 parameters.
    private bool CanBeAsyncVoid =>
        method is { ReturnsVoid: true, Parameters.Length: <= 16 }
        && (method.IsAbstract || method.IsVirtual || method.IsOverride);

    private bool IsExclusive =>
        method
            .Find(Names.Job)!
            .NamedArguments.Any(one => one is { Key: "IsExclusive", Value.Value: true });

    // Such an interface cannot be a type argument.
    private static bool HasStaticAbstractMembers(INamedTypeSymbol type) =>
        type.TypeKind == TypeKind.Interface
        && type.AllInterfaces.Add(type)
            .SelectMany(one => one.GetMembers())
            .Any(member => member.IsStatic && member.IsAbstract);

    private static bool IsPublic(ISymbol? symbol) =>
        symbol is null
        || symbol.DeclaredAccessibility == Accessibility.Public && IsPublic(symbol.ContainingType);

    private string? Validate()
    {
        var trigger = SettingsReader
            .SettingsOf(method)
            .FirstOrDefault(one =>
                (Names.TriggerAttributes.Any(one.Is) || one.Is(Names.Batch))
                && !one.Is(Names.Function)
                && !one.Is(Names.Timer)
            );
        if (trigger is not null)
        {
            return $"it has [{SettingsReader.NameOf(trigger)}]; move that attribute to a function that "
                + "enqueues the job";
        }

        return method is { IsStatic: true, IsAbstract: true } ? "it is static and abstract" : null;
    }

    private string NameOf() =>
        method.Find(Names.Function) is { ConstructorArguments: [{ Value: string name }] }
            ? name
            : $"{FunctionName.Of(ServiceNameOf(method.ContainingType))}.{FunctionName.Of(method.Name)}";

    private IEnumerable<string> NeedsOfInstance(IReadOnlyList<string> needs)
    {
        if (method.IsStatic)
        {
            return [];
        }

        var type = method.ContainingType;
        return type.IsAbstract ? [$".Needs<{Names.Of(type)}>()"] : needs;
    }
}
