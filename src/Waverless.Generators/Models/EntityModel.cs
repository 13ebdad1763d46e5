namespace Waverless.Generators.Models;

/// <summary>
/// A type with the attribute <c>[Entity]</c>. Contains only the data that affects the generated
/// code.
/// </summary>
/// <param name="Namespace">Namespace of the type. Empty for the global namespace.</param>
/// <param name="Keyword">Keyword of the declaration: <c>class</c> or <c>record</c>.</param>
/// <param name="Name">Name of the type, as C# code.</param>
/// <param name="Pattern">Pattern of the keys without the names of the placeholders.</param>
/// <param name="Key">Literals and properties of the key, in order.</param>
/// <param name="Properties">Properties that can be indexed.</param>
/// <param name="Indexes">Names of the properties of each index, separated by commas.</param>
/// <param name="Unique">Positions of the unique indexes.</param>
/// <param name="Copied">Names of the properties that the migration copies unchanged.</param>
/// <param name="JsonContext">Full name of the JSON context. Null if there is none.</param>
/// <param name="Json">How to read and write the type as JSON. Null if there is a context.</param>
internal sealed record EntityModel(
    string Namespace,
    string Keyword,
    string Name,
    string Pattern,
    EquatableArray<KeyPiece> Key,
    EquatableArray<EntityProperty> Properties,
    EquatableArray<string> Indexes,
    EquatableArray<int> Unique,
    EquatableArray<string> Copied,
    string? JsonContext,
    EntityShape? Json
)
{
    /// <summary>Name of the property that is the partition key. Null if there is none.</summary>
    public string? PartitionBy { get; init; }

    /// <summary>Code that lists the get-only state of an entity with a context, or null.</summary>
    public string? GetOnly { get; init; }

    /// <summary>Number of declared indexes. The indexes for queries with a partition key follow.</summary>
    public int DeclaredIndexes { get; init; }

    /// <summary>Full name of the type, as C# code.</summary>
    public string Type => Namespace.Length == 0 ? $"global::{Name}" : $"global::{Namespace}.{Name}";
}

/// <summary>A part of a key: literal text, or the value of a property.</summary>
/// <param name="Text">The text, or the name of the property.</param>
/// <param name="Type">Type of the property. Null for literal text.</param>
/// <param name="IsId">Whether the type is a strongly typed id.</param>
internal sealed record KeyPiece(string Text, string? Type, bool IsId = false);

/// <summary>A property that can be indexed.</summary>
/// <param name="Name">Name of the property.</param>
/// <param name="Type">Type of the property, as C# code.</param>
/// <param name="RuntimeType">Type of the property for <c>typeof</c>.</param>
/// <param name="IsIndexed">Whether an index contains the property.</param>
/// <param name="IgnoresCase">Whether the indexes contain the text in upper case.</param>
/// <param name="IdType">Type of a strongly typed id, as C# code. Null for other properties.</param>
/// <param name="Code">Hash of the default, JSON name and formula. Empty if there are none.</param>
internal sealed record EntityProperty(
    string Name,
    string Type,
    string RuntimeType,
    bool IsIndexed,
    bool IgnoresCase,
    string? IdType,
    string Code
);

/// <summary>Describes the JSON of an entity that has no JSON context.</summary>
/// <param name="Calls">Calls of <c>EntityContract</c>, as C# code.</param>
internal sealed record EntityShape(EquatableArray<string> Calls);

/// <summary>The result of reading an entity.</summary>
/// <param name="Entity">The entity. Null if the declaration is invalid.</param>
/// <param name="Findings">Errors and warnings.</param>
/// <param name="NativeFindings">Further warnings for a project that is published as a native program.</param>
internal sealed record EntityReadResult(
    EntityModel? Entity,
    EquatableArray<Finding> Findings,
    EquatableArray<Finding> NativeFindings
);
