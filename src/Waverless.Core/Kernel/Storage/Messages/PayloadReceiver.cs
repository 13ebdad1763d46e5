namespace Waverless.Apps;

/// <summary>A service whose extension methods send values to the functions of a node.</summary>
internal interface IHasCatalog
{
    CatalogSnapshot Catalog { get; }
}

/// <summary>The function that gets a .NET value. Accepts every value unless it is .NET code too.</summary>
internal readonly struct PayloadReceiver(DeployedFunction? function)
{
    public static PayloadReceiver Of(CatalogSnapshot? catalog, FunctionAddress address) =>
        address.App is not null
        && catalog?.TryFind(address.App, address.Function, out var found) == true
            ? new(found)
            : default;

    /// <summary>Returns the receiver of an address, which can be invalid.</summary>
    /// <param name="catalog">Deployed apps. Null if the sender is not a service of a node.</param>
    /// <param name="function">An address, or the name of a function in <paramref name="app"/>.</param>
    /// <param name="app">App of the sender. Null for host code.</param>
    public static PayloadReceiver Of(
        CatalogSnapshot? catalog,
        string function,
        string? app = null
    ) =>
        function is null ? default
        : FunctionAddress.TryParse(function, out var address) ? Of(catalog, address)
        : Of(catalog, new FunctionAddress(app!, function));

    /// <summary>Describes an object of which the function would get no member. Otherwise null.</summary>
    public string? FindMismatch(in TypedValue sent, ReadOnlyMemory<byte> json) =>
        function?.App.Traits.PayloadTypes?.FindMismatch(function.Index, sent, json);

    /// <summary>Describes why the function cannot read a value of its own type. Otherwise null.</summary>
    public string? FindUnreadable(Type sent, ReadOnlySpan<byte> json) =>
        function?.App.Traits.PayloadTypes?.FindUnreadable(function.Index, sent, json);

    /// <exception cref="NotSupportedException">
    /// The function would get no member of an object, or cannot read the value.
    /// </exception>
    public void DemandMatch(in TypedValue sent, ReadOnlyMemory<byte> json)
    {
        if ((FindMismatch(sent, json) ?? FindUnreadable(sent.Type.Type, json.Span)) is { } mismatch)
        {
            throw new NotSupportedException(mismatch);
        }
    }
}
