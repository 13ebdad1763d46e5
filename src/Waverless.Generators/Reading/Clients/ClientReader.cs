using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Waverless.Generators.Models;

namespace Waverless.Generators.Reading.Clients;

/// <summary>Reads a class with the attribute <c>[FunctionClient]</c>.</summary>
internal static class ClientReader
{
    public static ClientReadResult Read(GeneratorAttributeSyntaxContext found)
    {
        var type = (INamedTypeSymbol)found.TargetSymbol;
        var attribute = found.Attributes[0];
        var functions = attribute.ConstructorArguments.FirstOrDefault().Value as INamedTypeSymbol;
        var declared = functions?.Find(Names.Functions);
        var why =
            declared is null ? "expected the type of a class with [Functions]"
            : !((TypeDeclarationSyntax)found.TargetNode).Modifiers.Any(SyntaxKind.PartialKeyword)
                ? "expected a partial class"
            : type.ContainingType is not null ? "it must not be nested in another class"
            : type.IsGenericType || type.IsStatic || type.IsAbstract || type.IsRecord
                ? "expected an ordinary class"
            : null;
        var methods = why is null ? MethodsOf(functions!, declared!) : [];
        var twice = methods
            .GroupBy(method => method.Signature)
            .FirstOrDefault(same => same.Count() > 1);
        why ??= twice is null
            ? null
            : $"the functions {string.Join(" and ", twice.Select(one => $"'{one.Address}'"))} "
                + $"would both be '{twice.Key}'; rename a method";
        return why is null
            ? new ClientReadResult(
                new ClientModel(
                    type.ContainingNamespace is { IsGlobalNamespace: false } space
                        ? space.ToDisplayString()
                        : "",
                    type.Name,
                    Names.Of(functions!),
                    new EquatableArray<ClientMethod>([.. methods])
                ),
                null
            )
            : new ClientReadResult(
                null,
                Finding.At(Rules.BadClient, Names.LocationOf(attribute, type), type.Name, why)
            );
    }

    private static List<ClientMethod> MethodsOf(INamedTypeSymbol functions, AttributeData declared)
    {
        // Errors in the functions are ignored here. They are reported for the class that declares the
        // functions.
        var app = declared.ConstructorArguments.FirstOrDefault().Value as string ?? "";
        var json = ClassReader.JsonOf(declared);
        var methods = new List<ClientMethod>();
        foreach (var method in functions.GetMembers().OfType<IMethodSymbol>())
        {
            var function = new MethodReader(method, app, json, []).Read([]);
            if (function is not null && ClientMethods.Read(method, function, json) is { } read)
            {
                methods.Add(read);
            }
        }

        return methods;
    }
}
