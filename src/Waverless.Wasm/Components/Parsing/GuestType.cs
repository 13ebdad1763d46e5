using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Components.Parsing;

/// <summary>A value type as a component declares it.</summary>
internal sealed class GuestType
{
    /// <summary>Maximum number of parts of a type when all its references are expanded.</summary>
    internal const int PartsMax = 20_000;

    private const int NameCharsPerPart = 32;

    private readonly WitKind _kind;
    private readonly string[] _names;
    private readonly GuestType?[] _items;
    private readonly GuestResource? _resource;
    private readonly int _depth;

    internal GuestType(
        WitKind kind,
        string[] names,
        GuestType?[] items,
        GuestResource? resource = null
    )
    {
        (_kind, _names, _items, _resource) = (kind, names, items, resource);
        Parts = 1 + names.Sum(PartsOf);
        HasPointers = kind is WitKind.String or WitKind.List;
        HasBorrows = kind == WitKind.Borrow;
        IsAsync = kind is WitKind.Stream or WitKind.Future;
        foreach (var item in items.OfType<GuestType>())
        {
            Parts += item.Parts;
            _depth = Math.Max(_depth, item._depth + 1);
            HasPointers |= item.HasPointers && kind is not (WitKind.Stream or WitKind.Future);
            HasBorrows |= item.HasBorrows;
            IsAsync |= item.IsAsync;
        }

        ComponentParser.Limit(Parts, PartsMax, "parts in one type");
        ComponentParser.Limit(_depth, ComponentParser.DepthMax, "levels of nesting");
    }

    internal WitKind Kind => _kind;

    internal string[] Names => _names;

    internal GuestType?[] Items => _items;

    internal GuestResource? Resource => _resource;

    internal long Parts { get; }

    internal bool HasBorrows { get; }

    /// <summary>Whether the type contains a stream or a future.</summary>
    internal bool IsAsync { get; }

    /// <summary>Whether the type contains a string or a list.</summary>
    internal bool HasPointers { get; }

    internal static long PartsOf(string name) => 1 + (name.Length / NameCharsPerPart);

    internal static bool Matches(GuestType? guest, WitType? host) =>
        guest is null || host is null
            ? guest is null && host is null
            : guest._kind == host.Kind
                && guest._resource?.Host == host.Resource
                && (host.Kind == WitKind.Tuple || guest._names.SequenceEqual(host.Names))
                && guest._items.Length == host.Items.Length
                && guest._items.Zip(host.Items, Matches).All(isEqual => isEqual);
}

/// <summary>A function type as a component declares it. The parameters are a tuple.</summary>
internal sealed record GuestSignature(GuestType Parameters, GuestType? Result)
{
    internal long Parts => Parameters.Parts + (Result?.Parts ?? 0);

    /// <summary>Whether the function is declared <c>async</c>, which lets it wait.</summary>
    internal bool IsAsync { get; init; }

    internal bool NeedsAsyncAbi => IsAsync || Parameters.IsAsync || Result?.IsAsync == true;

    internal bool Matches(WitSignature host) =>
        IsAsync == host.IsAsync
        && GuestType.Matches(Parameters, host.Parameters)
        && GuestType.Matches(Result, host.Result);
}
