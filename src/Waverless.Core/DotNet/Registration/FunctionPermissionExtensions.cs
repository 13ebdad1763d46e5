using Waverless.Apps;
using Waverless.Runtime.Managed;

namespace Waverless.Permissions;

/// <summary>Declares the calls of a function.</summary>
public static class FunctionPermissionExtensions
{
    /// <summary>Allows the function to call a function of another app.</summary>
    /// <param name="builder">The calling function.</param>
    /// <param name="function">Address such as <c>prices/quote</c>. Each name can end in <c>*</c>.</param>
    public static FunctionBuilder Calls(this FunctionBuilder builder, string function)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(function);
        builder.Change(declared =>
            NamePattern.IsAddress(function)
                ? declared with
                {
                    Manifest = declared.Manifest with
                    {
                        Calls = [.. declared.Manifest.Calls.Union([function])],
                    },
                }
                : throw new ManifestEditor(declared.Address, declared.Manifest).Invalid(
                    $"It calls '{function}'; expected {NamePattern.AddressExpected}."
                )
        );
        return builder;
    }
}
