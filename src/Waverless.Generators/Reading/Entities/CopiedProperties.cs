using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Reading.Entities;

/// <summary>Finds the properties that the migration of an entity provably copies unchanged.</summary>
/// <remarks>
/// An index of such properties stays valid during the migration. A property that is not recognized only
/// causes a rebuild, so every doubtful case counts as changed.
/// </remarks>
internal static class CopiedProperties
{
    public static List<string> Of(INamedTypeSymbol type, Compilation compilation)
    {
        if (FindConverter(type, compilation) is not var (old, body))
        {
            return [];
        }

        var results = body.Descendants()
            .OfType<IReturnOperation>()
            .Select(result => CopiedBy(WithoutConversion(result.ReturnedValue), type, old))
            .ToList();
        return results.Count == 0 || !IsOnlyRead(old, body)
            ? []
            : [.. results.Aggregate((left, right) => left.Intersect(right))];
    }

    /// <summary>Returns the parameter and the body of the argument of <c>EntityMigration.From</c>.</summary>
    private static (IParameterSymbol Old, IOperation Body)? FindConverter(
        INamedTypeSymbol type,
        Compilation compilation
    )
    {
        IOperation? OperationOf(SyntaxNode? node) =>
            node is not null && compilation.ContainsSyntaxTree(node.SyntaxTree)
                ? compilation.GetSemanticModel(node.SyntaxTree).GetOperation(node)
                : null;

        var property =
            SyntaxOf(type.GetMembers("Migration").FirstOrDefault()) as PropertyDeclarationSyntax;
        if (
            (property?.Initializer?.Value ?? property?.ExpressionBody?.Expression)
                is not InvocationExpressionSyntax
                {
                    Expression: MemberAccessExpressionSyntax
                    {
                        Name.Identifier.Text: "From"
                    } method,
                    ArgumentList.Arguments: [var argument],
                }
            || !method.Expression.ToString().EndsWith("EntityMigration", StringComparison.Ordinal)
        )
        {
            return null;
        }

        // The call itself cannot be bound yet, because its constraints need generated interfaces.
        var model = compilation.GetSemanticModel(argument.SyntaxTree);
        if (argument.Expression is LambdaExpressionSyntax)
        {
            return
                OperationOf(argument.Expression)
                    is IAnonymousFunctionOperation { Symbol.Parameters: [var parameter] } lambda
                ? (parameter, lambda.Body)
                : null;
        }

        return
            model.GetMemberGroup(argument.Expression)
                is [IMethodSymbol { IsStatic: true, Parameters: [var old] } target]
            && OperationOf(SyntaxOf(target)) is { } body
            ? (old, body)
            : null;
    }

    private static IEnumerable<string> CopiedBy(
        IOperation? result,
        INamedTypeSymbol type,
        IParameterSymbol old
    )
    {
        if (result is not IObjectCreationOperation created || !IsSame(created.Type, type))
        {
            return [];
        }

        var values = new Dictionary<string, IOperation>();
        foreach (var argument in created.Arguments)
        {
            // Only the compiler's property for a record's parameter is known to keep the argument.
            if (
                argument.Parameter is { } parameter
                && type.GetMembers(parameter.Name) is [IPropertySymbol property]
                && SyntaxOf(property) is ParameterSyntax syntax
                && syntax == SyntaxOf(parameter)
            )
            {
                values[parameter.Name] = argument.Value;
            }
        }

        foreach (var initializer in created.Initializer?.Initializers ?? [])
        {
            // A setter with code could change any property.
            if (
                initializer
                    is not ISimpleAssignmentOperation
                    {
                        Target: IPropertyReferenceOperation target
                    } assignment
                || !IsAutomatic(target.Property)
            )
            {
                return [];
            }

            values[target.Property.Name] = assignment.Value;
        }

        return values
            .Where(value =>
                value.Value
                    is IPropertyReferenceOperation
                    {
                        Instance: IParameterReferenceOperation source
                    } read
                && IsSame(source.Parameter, old)
                && read.Property.Name == value.Key
            )
            .Select(value => value.Key);
    }

    /// <summary>Returns whether the body uses the old entity only to read its members.</summary>
    private static bool IsOnlyRead(IParameterSymbol old, IOperation body) =>
        body.Descendants()
            .OfType<IParameterReferenceOperation>()
            .Where(use => IsSame(use.Parameter, old))
            .All(use => use.Parent is IPropertyReferenceOperation member && !IsWritten(member));

    private static bool IsWritten(IOperation value) =>
        value.Parent switch
        {
            IAssignmentOperation assignment => assignment.Target == value,
            IIncrementOrDecrementOperation => true,
            ITupleOperation tuple => IsWritten(tuple),
            _ => false,
        };

    private static bool IsAutomatic(IPropertySymbol property) =>
        SyntaxOf(property) switch
        {
            ParameterSyntax => true,
            PropertyDeclarationSyntax { AccessorList: { } list } => !property.IsVirtual
                && !property.IsPartialDefinition
                && list.Accessors.All(one => one is { Body: null, ExpressionBody: null }),
            _ => false,
        };

    private static IOperation? WithoutConversion(IOperation? value) =>
        value is IConversionOperation { OperatorMethod: null } conversion
            ? conversion.Operand
            : value;

    private static SyntaxNode? SyntaxOf(ISymbol? symbol) =>
        symbol?.DeclaringSyntaxReferences.FirstOrDefault()?.GetSyntax();

    private static bool IsSame(ISymbol? left, ISymbol right) =>
        SymbolEqualityComparer.Default.Equals(left, right);
}
