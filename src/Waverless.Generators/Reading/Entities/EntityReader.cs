using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Waverless.Generators.Imports;
using Waverless.Generators.Models;
using Waverless.Runtime.Managed;

namespace Waverless.Generators.Reading.Entities;

/// <summary>Reads a type with the attribute <c>[Entity]</c>.</summary>
internal sealed class EntityReader
{
    private readonly INamedTypeSymbol _type;
    private readonly AttributeData _attribute;
    private readonly TypeDeclarationSyntax _syntax;
    private readonly Compilation _compilation;
    private readonly List<Finding> _findings = [];
    private readonly List<Finding> _nativeFindings = [];
    private readonly List<IPropertySymbol> _properties;

    private EntityReader(MarkedSymbol found)
    {
        _type = (INamedTypeSymbol)found.Symbol;
        _attribute = found.Attribute;
        _syntax = (TypeDeclarationSyntax)found.Node;
        _compilation = found.Compilation;
        _properties =
        [
            .. EntityMembers
                .Of(_type)
                .OfType<IPropertySymbol>()
                .Where(property =>
                    property.DeclaredAccessibility is Accessibility.Public or Accessibility.Internal
                    && _compilation.IsSymbolAccessibleWithin(property.GetMethod!, _type, _type)
                    && property.Name is not ("By" or "KeyOf")
                    && !EntityMembers.IsForbidden(property)
                ),
        ];
    }

    public static EntityReadResult Read(MarkedSymbol found)
    {
        var reader = new EntityReader(found);
        var entity = reader.Read();
        return new EntityReadResult(
            reader._findings.TrueForAll(one =>
                one.Descriptor.DefaultSeverity == DiagnosticSeverity.Warning
            )
                ? entity
                : null,
            new EquatableArray<Finding>([.. reader._findings]),
            new EquatableArray<Finding>([.. reader._nativeFindings])
        );
    }

    private EntityModel? Read()
    {
        if (ValidateType() is { } refusal)
        {
            Report(Rules.BadEntity, refusal);
            return null;
        }

        var text = _attribute.ConstructorArguments.FirstOrDefault().Value as string ?? "";
        var key = ReadKey(text, out var pattern);
        var parts = key.Where(piece => piece.Type is not null).Select(piece => piece.Text).ToList();
        var partition = _findings.Count == 0 ? ReadPartition(parts) : null;
        var reader = new IndexReader(_type, _properties, partition, _findings);
        var indexes = reader.Read();
        var declared = indexes.Count;
        if (partition is not null)
        {
            IndexReader.AddImplicit(indexes, partition, isFirstInKey: parts[0] == partition);
            if (reader.IgnoringCase.Contains(partition))
            {
                Report(
                    Rules.BadEntityPartition,
                    $"'{partition}': partition keys are case-sensitive; remove IgnoreCase"
                );
            }
        }

        var indexed = new HashSet<string>(indexes.SelectMany(index => index));
        var context = JsonContext();
        var json = default(EntityShape);
        if (context is null)
        {
            var shape = new ShapeReader(_type, _compilation, [.. parts, .. indexed]);
            json = shape.Read();
            if (shape.Error is { } reason)
            {
                Report(Rules.BadEntity, reason);
            }
            else
            {
                foreach (var warning in shape.Warnings.Distinct())
                {
                    Report(Rules.EntityNeedsContext, warning);
                }
            }
        }

        return new EntityModel(
            _type.ContainingNamespace is { IsGlobalNamespace: false } space
                ? space.ToDisplayString()
                : "",
            _type.IsRecord ? "record" : "class",
            SyntaxFacts.GetKeywordKind(_type.Name) == SyntaxKind.None
                ? _type.Name
                : $"@{_type.Name}",
            pattern,
            new EquatableArray<KeyPiece>([.. key]),
            new EquatableArray<EntityProperty>([
                .. _properties
                    .Where(property =>
                        SimpleTypes.IsSimple(property.Type)
                        || indexed.Contains(property.Name)
                        || property.Name == partition
                    )
                    .Select(property => new EntityProperty(
                        property.Name,
                        Names.OfNullable(property.Type),
                        Names.Of(property.Type),
                        indexed.Contains(property.Name) || property.Name == partition,
                        reader.IgnoringCase.Contains(property.Name),
                        IdTypes.NameOf(property.Type),
                        indexed.Contains(property.Name)
                            ? new IndexedCode(_type, _compilation).HashOf(property)
                            : ""
                    )),
            ]),
            new EquatableArray<string>([.. indexes.Select(index => string.Join(",", index))]),
            new EquatableArray<int>([.. reader.Unique]),
            new EquatableArray<string>([.. CopiedProperties.Of(_type, _compilation)]),
            context,
            json
        )
        {
            PartitionBy = partition,
            DeclaredIndexes = declared,
            GetOnly = ReadGetOnly(),
        };
    }

    private string? ReadGetOnly()
    {
        if (ContextType is not { } context)
        {
            return null;
        }

        var reader = new ContextReader(_type, context, _compilation);
        reader.Read();
        _findings.AddRange(reader.Warnings.Select(Unstorable));
        _nativeFindings.AddRange(reader.NativeWarnings.Select(Unstorable));
        return reader.GetOnly.Count == 0 ? null : SimpleTypes.GetOnlyMembers(reader.GetOnly);

        Finding Unstorable(string reason) =>
            Finding.At(Rules.UnstorableMember, AttributeLocation, _type.Name, reason);
    }

    private INamedTypeSymbol? ContextType =>
        _attribute.NamedArguments.FirstOrDefault(argument => argument.Key == "Json").Value.Value
        as INamedTypeSymbol;

    /// <summary>Returns the partition key of the type or of a base type. Null if there is none.</summary>
    private string? ReadPartition(List<string> parts)
    {
        var name = IndexReader
            .BasesOf(_type)
            .Prepend(_type)
            .SelectMany(type => type.GetAttributes())
            .Where(attribute => attribute.Is(Names.Entity))
            .SelectMany(attribute => attribute.NamedArguments)
            .Where(argument => argument.Key == "PartitionBy")
            .Select(argument => argument.Value.Value as string)
            .FirstOrDefault();
        if (name is null || parts.Contains(name))
        {
            return name;
        }

        Report(
            Rules.BadEntityPartition,
            $"'{name}', which is not part of its key; add '{{{name}}}' to the key, or set PartitionBy to "
                + string.Join(" or ", parts.Select(part => $"nameof({part})"))
        );
        return null;
    }

    private string? ValidateType() =>
        _type.ContainingType is not null ? "it must not be nested in another type"
        : _type.IsGenericType ? "it must not be generic"
        : _type.IsAbstract ? "it must not be abstract"
        : _type.IsFileLocal ? "it must not be local to a file"
        : !_syntax.Modifiers.Any(SyntaxKind.PartialKeyword) ? "it must be partial"
        : _type.Name is "By" or "KeyOf" ? "its name is that of a generated member; rename it"
        : _type
            .GetMembers("By")
            .Concat(_type.GetMembers("KeyOf").Where(one => one is not IMethodSymbol))
            .FirstOrDefault()
            is { } taken
            ? $"the generator adds a member named '{taken.Name}'; rename yours"
        : null;

    private List<KeyPiece> ReadKey(string text, out string pattern)
    {
        var pieces = new List<KeyPiece>();
        var reason = PlaceholderNames.Check(text, out var names);
        _ = KeyTemplateSyntax.Split(text, out pattern, out _);
        reason ??= ValidatePattern(text, pattern, names);
        if (reason is not null)
        {
            Report(Rules.BadEntityKey, reason, text);
            return pieces;
        }

        var literals = pattern.Split(["{}"], StringSplitOptions.None);
        for (var i = 0; i < literals.Length; i++)
        {
            if (literals[i].Length > 0)
            {
                pieces.Add(new KeyPiece(literals[i], null));
            }

            if (i == literals.Length - 1)
            {
                break;
            }

            var property = _properties.Find(one => one.Name == names[i]);
            if (property is null || !SimpleTypes.CanBeKey(property.Type))
            {
                Report(
                    Rules.BadEntityKey,
                    property is null
                        ? $"names the property '{names[i]}', which does not exist"
                        : $"contains '{names[i]}' of type '{Names.Short(property.Type)}'; expected "
                            + "string, Guid, DateOnly or an integer that is not nullable, or a typed id",
                    text
                );
                break;
            }

            pieces.Add(
                new KeyPiece(
                    property.Name,
                    Names.Of(property.Type),
                    IdTypes.Contains(property.Type)
                )
            );
        }

        return pieces;
    }

    private static string? ValidatePattern(string text, string pattern, List<string?> names) =>
        text.StartsWith("{") || text.StartsWith("@") || text.StartsWith("~")
            ? "must begin with literal text, such as 'booking_', and not with '@' or '~'"
        : pattern.Contains("{*}") || pattern.Contains("*") ? "must not contain '*'"
        : names.Count == 0 ? "must contain the name of a property, as in 'booking_{Id}'"
        : names.Contains(null) ? "has a placeholder without the name of a property"
        : names.Count > KeyPartsMax ? $"has more than {KeyPartsMax} placeholders"
        : pattern.Length > KeyCharsMax ? $"is longer than {KeyCharsMax} characters"
        : null;

    // These limits keep the keys of all indexes within the store's maximum key length.
    private const int KeyPartsMax = 4;
    private const int KeyCharsMax = 80;

    private string? JsonContext()
    {
        if (ContextType is not { } context)
        {
            return null;
        }

        if (!JsonTypes.IsContext(context))
        {
            _findings.Add(Finding.At(Rules.BadJson, AttributeLocation, Names.Short(context)));
        }
        else if (!JsonTypes.Of(context).Contains(_type))
        {
            Report(
                Rules.BadEntity,
                $"'{Names.Short(context)}' does not contain it; add "
                    + $"[JsonSerializable(typeof({_type.Name}))]"
            );
        }

        return Names.Of(context);
    }

    private Location? AttributeLocation => Names.LocationOf(_attribute, _type);

    private void Report(DiagnosticDescriptor rule, string reason, string? subject = null) =>
        _findings.Add(Finding.At(rule, AttributeLocation, subject ?? _type.Name, reason));
}
