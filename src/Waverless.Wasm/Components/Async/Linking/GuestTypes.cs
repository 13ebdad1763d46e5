using Waverless.Wasm.Components.Fusing;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Components.Parsing;

namespace Waverless.Wasm.Components.Async;

/// <summary>Gives the types of a component their layout. Equal types become the same object.</summary>
internal sealed class GuestTypes(Func<GuestResource, WitResource> resolve)
{
    /// <summary>Maximum number of cases of a variant or an enum.</summary>
    internal const int CasesMax = 254;

    /// <summary>Maximum number of variants, options and results that directly contain each other.</summary>
    internal const int NestedCasesMax = 8;

    private const int FlagsMax = 32;

    private readonly Dictionary<GuestType, WitType> _converted = [];
    private readonly Dictionary<string, WitType> _shapes = new(StringComparer.Ordinal);
    private readonly Dictionary<WitType, int> _numbers = [];

    internal WitSignature Convert(GuestSignature signature)
    {
        FusedPart.Require(signature.Result?.HasBorrows != true, "a function returns a borrow");
        var parameters = Array.ConvertAll(signature.Parameters.Items, Convert);
        return new(new(WitKind.Tuple, [], parameters), Convert(signature.Result))
        {
            IsAsync = signature.IsAsync,
        };
    }

    internal WitType? Convert(GuestType? type)
    {
        if (type is null)
        {
            return null;
        }

        if (!_converted.TryGetValue(type, out var converted))
        {
            Check(type);
            _converted[type] = converted = Create(type);
        }

        return converted;
    }

    private static void Check(GuestType type)
    {
        var hasMembers = type.Kind is (>= WitKind.Record and <= WitKind.Enum) or WitKind.Flags;
        FusedPart.Require(!hasMembers || type.Items.Length > 0, "a type has no members");
        FusedPart.Require(
            type.Kind != WitKind.Flags || type.Items.Length <= FlagsMax,
            "a type has too many flags"
        );
        if (CountNestedCases(type) is > 0 and var depth)
        {
            FusedPart.Require(
                type.Items.Length <= CasesMax,
                $"a type has more than {CasesMax} cases"
            );
            FusedPart.Require(
                depth <= NestedCasesMax,
                $"a type nests more than {NestedCasesMax} variants"
            );
        }
    }

    private static int CountNestedCases(GuestType? type) =>
        type?.Kind is >= WitKind.Variant and <= WitKind.Result
            ? 1 + type.Items.Max(CountNestedCases)
            : 0;

    private WitType Create(GuestType type)
    {
        var items = Array.ConvertAll(type.Items, Convert);
        var resource = type.Resource is null ? null : resolve(type.Resource);
        var names = type.Names.Select(name => $"{name.Length}:{name}");
        var numbers = items.Select(item => item is null ? -1 : _numbers[item]);
        var shape =
            $"{type.Kind} {resource?.Id} {string.Join(',', numbers)} {string.Concat(names)}";
        if (!_shapes.TryGetValue(shape, out var created))
        {
            _shapes[shape] = created = new WitType(type.Kind, type.Names, items, resource);
            _numbers[created] = _numbers.Count;
        }

        return created;
    }
}
