using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Waverless.Generators.Imports;
using Waverless.Generators.Models;

namespace Waverless.Generators.Reading.Clients;

/// <summary>Reads a class with the attribute <c>[FunctionClient]</c>.</summary>
internal static class ClientReader
{
    public static ClientReadResult Read(MarkedSymbol found)
    {
        var type = (INamedTypeSymbol)found.Symbol;
        var attribute = found.Attribute;
        var functions = attribute.ConstructorArguments.FirstOrDefault().Value as INamedTypeSymbol;
        var declared = functions?.Find(Names.Functions);
        var reason =
            declared is null ? "expected the type of a class with [Functions]"
            : !((TypeDeclarationSyntax)found.Node).Modifiers.Any(SyntaxKind.PartialKeyword)
                ? "expected a partial class"
            : type.ContainingType is not null ? "it must not be nested in another class"
            : type.IsGenericType || type.IsStatic || type.IsAbstract || type.IsRecord
                ? "expected an ordinary class"
            : null;
        var (methods, deferred) = reason is null ? MethodsOf(functions!, declared!) : ([], []);
        var twice = methods
            .GroupBy(method => method.Signature)
            .FirstOrDefault(same => same.Count() > 1);
        reason ??= twice is null
            ? null
            : $"the functions {string.Join(" and ", twice.Select(one => $"'{one.Address}'"))} "
                + $"would both be '{twice.Key}'; rename a method";

        // A client that compiled before it had methods for messages must still compile. Such a method
        // is therefore omitted if its name is taken.
        var taken = new HashSet<string>(type.MemberNames.Concat(methods.Select(one => one.Name)));
        var blocked = deferred
            .Where(one =>
                taken.Contains(one.Name)
                || deferred.Count(other => other.Signature == one.Signature) > 1
            )
            .ToList();
        reason ??= blocked.Find(one => !one.Name.StartsWith("Enqueue", StringComparison.Ordinal))
            is { } lost
            ? $"the workflow '{lost.Address}' needs the method '{lost.Name}', which exists; rename a method"
            : null;
        return reason is null
            ? new ClientReadResult(
                new ClientModel(
                    type.ContainingNamespace is { IsGlobalNamespace: false } space
                        ? space.ToDisplayString()
                        : "",
                    type.Name,
                    Names.Of(functions!),
                    new EquatableArray<ClientMethod>([.. methods])
                )
                {
                    Deferred = new EquatableArray<DeferredMethod>([.. deferred.Except(blocked)]),
                    CanLeave = !taken.Contains("OutsideTransaction"),
                },
                null
            )
            : new ClientReadResult(
                null,
                Finding.At(Rules.BadClient, Names.LocationOf(attribute, type), type.Name, reason)
            );
    }

    private static (List<ClientMethod> Calls, List<DeferredMethod> Deferred) MethodsOf(
        INamedTypeSymbol functions,
        AttributeData declared
    )
    {
        // Errors in the functions are ignored here. They are reported for the class that declares the
        // functions.
        var app = declared.ConstructorArguments.FirstOrDefault().Value as string ?? "";
        var json = ClassReader.JsonOf(declared);
        var (methods, deferred) = (new List<ClientMethod>(), new List<DeferredMethod>());
        foreach (var method in functions.GetMembers().OfType<IMethodSymbol>())
        {
            var function = new MethodReader(method, app, json, []).Read([]);
            if (function is not null && ClientMethods.Read(method, function, json) is { } read)
            {
                methods.Add(read);
            }

            deferred.AddRange(function is null ? [] : DeferredMethods.Read(method, function, json));
        }

        return (methods, deferred);
    }
}
