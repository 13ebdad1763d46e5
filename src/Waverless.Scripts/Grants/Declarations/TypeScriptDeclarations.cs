using Waverless.Serialization;
using static Waverless.Scripts.Grants.DeclaredTypes;

namespace Waverless.Scripts.Grants;

/// <summary>Writes the TypeScript declarations of an app's grants.</summary>
internal sealed class TypeScriptDeclarations(IReadOnlyList<BoundGrant> grants)
{
    private const string Keywords =
        "arguments await break case catch class const continue debugger default delete do else enum eval "
        + "export extends false finally for function if implements import in instanceof interface let new "
        + "null package private protected public return static super switch this throw true try typeof var "
        + "void while with yield";

    private readonly DeclaredTypes _types = new(grants);

    public string Write() =>
        string.Join(
            '\n',
            [
                "/** The functions that the host has granted. */",
                "interface Grants {",
                .. grants.Select(Method),
                "}",
                "",
                "/** The types of the host's functions. */",
                "declare namespace Host {",
                .. _types.All.Select(type =>
                    $"  type {_types[type]} = {Definition(type, isInput: !_types.Outputs.Contains(type))};"
                ),
                "}",
                "",
                .. InputForms(),
            ]
        );

    private string[] InputForms() =>
        _types.All.Any(HasInputForm)
            ?
            [
                "/** The types of results as arguments, which also accept a Decimal or a Date. */",
                "declare namespace Host.Input {",
                .. _types
                    .All.Where(HasInputForm)
                    .Select(type => $"  type {_types[type]} = {Definition(type, isInput: true)};"),
                "}",
                "",
            ]
            : [];

    private bool HasInputForm(NamedType type) =>
        type is ObjectType && _types.Outputs.Contains(type);

    private string NameOf(NamedType type, bool isInput) =>
        (isInput && HasInputForm(type) ? "Input." : "") + _types[type];

    private string Method(BoundGrant grant)
    {
        HashSet<string> taken = [.. Keywords.Split(' ')];
        var parameters = grant.Parameters.Select(
            (parameter, index) =>
            {
                var name = Unique(Identifier(parameter.Name), taken);
                return parameter.IsRest
                    ? $"...{name}: {Of(parameter.Shape with { IsNullable = false }, isInput: true)}"
                    : $"{name}{(CanOmit(grant, index) ? "?" : "")}: {Of(parameter.Shape, isInput: true)}";
            }
        );
        var result = grant.Result is { } value ? Of(value.Shape) : "void";
        return $"  {(grant.Name == "new" ? "\"new\"" : grant.Name)}"
            + $"({string.Join(", ", parameters)}): Promise<{result}>;";
    }

    private string Of(JsonShape shape, bool isInput = false) =>
        shape switch
        {
            { IsNullable: true } and not UnknownShape => Of(
                shape with
                {
                    IsNullable = false,
                },
                isInput
            ) + " | null",
            ScalarShape { TypeScript: "number", Type: var type } when ScriptValues.IsBigInt(type) =>
                isInput ? "(bigint | number)" : "bigint",
            ScalarShape { TypeScript: "number", Type: var type }
                when isInput && type == typeof(decimal) => "(number | Decimal)",
            ScalarShape { TypeScript: "string", Type: var type }
                when isInput && (type == typeof(DateTime) || type == typeof(DateTimeOffset)) =>
                "(string | Date)",
            ScalarShape scalar => scalar.TypeScript,
            CollectionShape { Key: not null } map =>
                $"{{ [key: string]: {Of(map.Item, isInput)} }}",
            CollectionShape list => list.Item.IsNullable
                ? $"({Of(list.Item, isInput)})[]"
                : $"{Of(list.Item, isInput)}[]",
            NamedShape named => $"Host.{NameOf(named.Type, isInput)}",
            _ => "unknown",
        };

    private string Definition(NamedType type, bool isInput) =>
        type switch
        {
            EnumType { IsFlags: true, IsText: true } => "string | 0",
            EnumType { IsFlags: false, Values: not [] } values => string.Join(
                " | ",
                values
                    .Values.Select(value =>
                        value.Json.GetRawText()
                        + (
                            values.IsText
                                ? ""
                                : $"{(IsBigInt(values) ? "n" : "")} /* {value.Name} */"
                        )
                    )
                    .Distinct()
            ),
            ObjectType { Discriminator: { } name } owner => string.Join(
                " | ",
                Cases(owner, Key(name), isInput)
            ),
            ObjectType owner => Body(owner, isInput),
            _ => IsBigInt(type) ? "bigint" : "number",
        };

    private static bool IsBigInt(NamedType named) => ScriptValues.IsBigInt(named.Type);

    private IEnumerable<string> Cases(ObjectType owner, string key, bool isInput)
    {
        foreach (var (type, tag) in owner.Cases)
        {
            var member = tag is { } value ? $"{key}: {value.GetRawText()}" : $"{key}?: undefined";
            var body = type.Cases is [] ? NameOf(type, isInput) : Body(type, isInput);
            yield return $"({{ {member} }} & {body})";
        }

        if (!owner.Type.IsAbstract && !owner.Cases.Exists(one => one.Type == owner))
        {
            yield return $"({{ {key}?: undefined }} & {Body(owner, isInput)})";
        }
    }

    private string Body(ObjectType type, bool isInput)
    {
        var members =
            from member in type.Members
            let isOptional = _types.Outputs.Contains(type)
                ? member.CanBeOmitted
                : !member.IsRequired
            let shape = Of(member.Shape, isInput)
            select $"    {Key(member.JsonName)}{(isOptional ? "?" : "")}: {shape};\n";
        return $"{{\n{string.Concat(members)}{(type.IsOpen ? "    [key: string]: unknown;\n" : "")}  }}";
    }

    private static string Key(string name) => Identifier(name) == name ? name : Quote(name);
}
