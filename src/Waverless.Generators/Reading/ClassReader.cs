using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Waverless.Apps;
using Waverless.Generators.Imports;
using Waverless.Generators.Models;
using Waverless.Generators.Reading.Jobs;

namespace Waverless.Generators.Reading;

/// <summary>
/// Reads a type with the attribute <c>[Functions]</c>, or with methods that have <c>[Job]</c>.
/// </summary>
internal sealed class ClassReader
{
    private readonly INamedTypeSymbol _type;
    private readonly AttributeData? _attribute;
    private readonly List<IMethodSymbol> _jobs;
    private readonly List<Finding> _findings = [];

    private ClassReader(INamedTypeSymbol type, AttributeData? attribute)
    {
        _type = type;
        _attribute = attribute;
        _jobs = [.. JobReader.MethodsOf(type)];
    }

    private bool IsCreatedForJobs =>
        _attribute is null && !_type.IsAbstract && _jobs.Exists(one => !one.IsStatic);

    private string JobsName => $"{JobReader.ServiceNameOf(_type)}Jobs";

    public static ClassReadResult Read(MarkedSymbol found) =>
        new ClassReader((INamedTypeSymbol)found.Symbol, found.Attribute).Read();

    /// <summary>
    /// Reads the type of a job. Null if another job or <c>[Functions]</c> leads to that type.
    /// </summary>
    public static ClassReadResult? ReadOfJob(MarkedSymbol found)
    {
        var type = found.Symbol.ContainingType;
        var first = JobReader.MethodsOf(type).FirstOrDefault();
        if (
            found.Symbol
            is not IMethodSymbol
            {
                MethodKind: not (MethodKind.LocalFunction or MethodKind.AnonymousFunction)
            }
        )
        {
            var location = found.Symbol.Locations.FirstOrDefault();
            var finding = Finding.At(
                Rules.BadJob,
                location,
                found.Symbol.Name,
                "expected an ordinary method"
            );
            return new(null, new([]), new([finding]));
        }

        var method = (IMethodSymbol)found.Symbol;
        var isFirst = SymbolEqualityComparer.Default.Equals(
            first,
            method.PartialDefinitionPart ?? method
        );
        return isFirst && type.Find(Names.Functions) is null
            ? new ClassReader(type, null).Read()
            : null;
    }

    private ClassReadResult Read()
    {
        if (ValidateClass() is { } reason)
        {
            Report(Rules.BadClass, _type.Name, reason);
            return CreateResult(null, []);
        }

        var app = _attribute is null
            ? JobReader.DefaultApp
            : _attribute.ConstructorArguments.FirstOrDefault().Value as string ?? "";
        if (NameRules.RefuseApp(app) is { } refusal)
        {
            Report(Rules.BadName, app, refusal);
            return CreateResult(null, []);
        }

        var json = JsonTypes.Of(JsonContext());
        var hasFunctions = _attribute is not null && (_type.IsStatic || !_type.IsAbstract);
        var constructor =
            hasFunctions && !_type.IsStatic ? ConstructorReader.Read(_type, _findings) : null;
        var needs = constructor?.RequiredServices ?? [];
        var functions = new List<FunctionMethod>();
        var declared = new List<DeclaredAddress>();
        foreach (var method in _type.GetMembers().OfType<IMethodSymbol>())
        {
            var function = _jobs.Contains(method)
                ? new JobReader(method, app, json.ForJob(), _findings).Read(needs)
                : ReadFunction(method);
            if (function is not null)
            {
                functions.Add(function);
                var place = LocationData.Of(method.Locations.FirstOrDefault());
                declared.Add(new DeclaredAddress(function.Address, place));
            }
        }

        if (json.Reflected.Count > 0)
        {
            Report(Rules.TrimmedNeedsJson, _type.Name, string.Join(", ", json.Reflected), app);
        }

        var set = new FunctionSet(
            Names.Of(_type),
            _type.ContainingNamespace is { IsGlobalNamespace: false } space
                ? space.ToDisplayString()
                : "",
            string.Concat(NestingChain(_type).Select(type => type.Name)),
            constructor is null ? null : new EquatableArray<string>([.. constructor.Arguments]),
            json.Context,
            new EquatableArray<JsonType>([.. json.Used]),
            new EquatableArray<FunctionMethod>([.. functions])
        )
        {
            AppSettings = new(
                _attribute is null ? [] : [.. AppSettingsReader.Read(_type, _attribute, app)]
            ),
            JobsName = JobsName,
            JobSequences = IsCreatedForJobs ? new([.. JobReader.SequencesOf(_type)]) : null,
        };
        return CreateResult(set, declared);

        // Without a valid constructor, only static methods can be functions.
        FunctionMethod? ReadFunction(IMethodSymbol method) =>
            hasFunctions
            && new MethodReader(method, app, json, _findings).Read(needs) is { } function
            && (function.IsStatic || constructor is not null)
                ? function
                : null;
    }

    private ClassReadResult CreateResult(FunctionSet? set, List<DeclaredAddress> declared) =>
        new(
            set,
            new EquatableArray<DeclaredAddress>([.. declared]),
            new EquatableArray<Finding>([.. _findings])
        );

    private string? ValidateClass()
    {
        var isHidden = NestingChain(_type)
            .Any(type =>
                type.IsFileLocal
                || type.DeclaredAccessibility
                    is not (Accessibility.Public or Accessibility.Internal)
            );
        if (isHidden)
        {
            return "it must be public or internal";
        }

        if (NestingChain(_type).Any(type => type.IsGenericType))
        {
            return _jobs.Count == 0
                ? "it must not be generic"
                : "it must not be generic; put [Job] on the method of a type that derives from it";
        }

        if (_jobs.Count == 0)
        {
            return _type.IsAbstract && !_type.IsStatic ? "it must not be abstract" : null;
        }

        if (_type.IsValueType)
        {
            return "it must be a class or an interface";
        }

        return _type.ContainingNamespace.GetTypeMembers(JobsName, 0).Any(IsOwn)
            ? $"the calls of its jobs need a class '{JobsName}', which exists; rename one of the types"
            : null;

        bool IsOwn(INamedTypeSymbol other) =>
            SymbolEqualityComparer.Default.Equals(
                other.ContainingAssembly,
                _type.ContainingAssembly
            );
    }

    /// <summary>
    /// Returns the types that a JSON serializer context can serialize. The context is the one that
    /// the <c>[Functions]</c> attribute specifies.
    /// </summary>
    public static JsonTypes JsonOf(AttributeData functions) =>
        JsonTypes.Of(
            ContextOf(functions) is INamedTypeSymbol type && JsonTypes.IsContext(type) ? type : null
        );

    private static ITypeSymbol? ContextOf(AttributeData functions) =>
        functions.NamedArguments.FirstOrDefault(argument => argument.Key == "Json").Value.Value
        as ITypeSymbol;

    private INamedTypeSymbol? JsonContext()
    {
        if (_attribute is null || ContextOf(_attribute) is not { } type)
        {
            return null;
        }

        if (type is INamedTypeSymbol context && JsonTypes.IsContext(context))
        {
            return context;
        }

        Report(Rules.BadJson, Names.Short(type));
        return null;
    }

    private void Report(DiagnosticDescriptor rule, params string[] arguments) =>
        _findings.Add(
            Finding.At(
                rule,
                Names.LocationOf(_attribute ?? _jobs[0].Find(Names.Job)!, _type),
                arguments
            )
        );

    /// <summary>Returns the containing classes and the class itself, the outermost first.</summary>
    private static ImmutableStack<INamedTypeSymbol> NestingChain(INamedTypeSymbol type)
    {
        var around = ImmutableStack<INamedTypeSymbol>.Empty;
        for (var at = type; at is not null; at = at.ContainingType)
        {
            around = around.Push(at);
        }

        return around;
    }
}
