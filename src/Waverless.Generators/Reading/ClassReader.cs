using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Waverless.Apps;
using Waverless.Generators.Models;

namespace Waverless.Generators.Reading;

/// <summary>Reads a class with the attribute <c>[Functions]</c>.</summary>
internal sealed class ClassReader
{
    private readonly INamedTypeSymbol _type;
    private readonly AttributeData _attribute;
    private readonly List<Finding> _findings = [];

    private ClassReader(INamedTypeSymbol type, AttributeData attribute)
    {
        _type = type;
        _attribute = attribute;
    }

    public static ClassReadResult Read(GeneratorAttributeSyntaxContext found) =>
        new ClassReader((INamedTypeSymbol)found.TargetSymbol, found.Attributes[0]).Read();

    private ClassReadResult Read()
    {
        if (ValidateClass() is { } reason)
        {
            Report(Rules.BadClass, _type.Name, reason);
            return CreateResult(null, []);
        }

        var app = _attribute.ConstructorArguments.FirstOrDefault().Value as string ?? "";
        if (NameRules.RefuseApp(app) is { } refusal)
        {
            Report(Rules.BadName, app, refusal);
            return CreateResult(null, []);
        }

        var json = JsonTypes.Of(JsonContext());
        var constructor = _type.IsStatic ? null : ConstructorReader.Read(_type, _findings);
        var functions = new List<FunctionMethod>();
        var declared = new List<DeclaredAddress>();
        foreach (var method in _type.GetMembers().OfType<IMethodSymbol>())
        {
            var reader = new MethodReader(method, app, json, _findings);
            // Without a valid constructor, only static methods can be functions.
            if (
                reader.Read(constructor?.RequiredServices ?? []) is { } function
                && (function.IsStatic || constructor is not null)
            )
            {
                functions.Add(function);
                var place = LocationData.Of(method.Locations.FirstOrDefault());
                declared.Add(new DeclaredAddress(function.Address, place));
            }
        }

        var set = new FunctionSet(
            Names.Of(_type),
            _type.ContainingNamespace is { IsGlobalNamespace: false } space
                ? space.ToDisplayString()
                : "",
            string.Concat(NestingChain(_type).Select(type => type.Name)),
            constructor is null ? null : new EquatableArray<string>([.. constructor.Arguments]),
            json.Context,
            new EquatableArray<string>([.. json.Used]),
            new EquatableArray<FunctionMethod>([.. functions])
        )
        {
            AppSettings = new([.. AppSettingsReader.Read(_type, _attribute, app)]),
        };
        return CreateResult(set, declared);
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
        return isHidden ? "it must be public or internal"
            : NestingChain(_type).Any(type => type.IsGenericType) ? "it must not be generic"
            : _type.IsAbstract && !_type.IsStatic ? "it must not be abstract"
            : null;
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
        if (ContextOf(_attribute) is not { } type)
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
        _findings.Add(Finding.At(rule, Names.LocationOf(_attribute, _type), arguments));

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
