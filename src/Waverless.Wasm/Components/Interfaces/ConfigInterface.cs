using System.Text.RegularExpressions;
using Waverless.Runtime;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Platform;
using Waverless.Wasm.Settings;

namespace Waverless.Wasm.Components.Interfaces;

/// <summary>Implements <c>wasi:config</c> and Spin's variables with config and secrets.</summary>
internal static partial class ConfigInterface
{
    private const int Upstream = 0;
    private const int Undefined = 1;
    private const int Provider = 2;
    private const int InvalidName = 0;
    private const int InvalidKey = 1;

    internal static void Declare(WitInterface wit)
    {
        wit.AddTraits = AllowConfig;
        wit.Type("error", "variant { upstream(string), io(string) }");
        wit.Function(
            "get",
            "(string) -> result<option<string>, error>",
            (guest, arguments) => Get(guest, arguments[0], Upstream)
        );
        wit.Function(
            "get-all",
            "() -> result<list<tuple<string, string>>, error>",
            (guest, _) => GetAll(guest)
        );
    }

    internal static void DeclareSpin(WitInterface wit) => DeclareVariables(wit, "");

    internal static void DeclareAsyncSpin(WitInterface wit) => DeclareVariables(wit, "async ");

    private static void DeclareVariables(WitInterface wit, string modifier)
    {
        wit.AddTraits = AllowConfig;
        wit.Type(
            "error",
            "variant { invalid-name(string), undefined(string), provider(string), other(string) }"
        );
        wit.Function(
            "get",
            $"{modifier}(string) -> result<string, error>",
            (guest, arguments) =>
                GetVariable(guest, arguments[0], (Provider, Undefined, InvalidName))
        );
    }

    internal static void DeclareFirstSpin(WitInterface wit)
    {
        wit.AddTraits = AllowConfig;
        wit.Type(
            "error",
            "variant { provider(string), invalid-key(string), invalid-schema(string), other(string) }"
        );
        wit.Function(
            "get-config",
            "(string) -> result<string, error>",
            (guest, arguments) => GetVariable(guest, arguments[0], (Upstream, Upstream, InvalidKey))
        );
    }

    [GeneratedRegex(@"\A[a-z](?:_?[a-z0-9])*\z")]
    private static partial Regex SpinName();

    private static AppTraits AllowConfig(AppTraits traits) =>
        traits with
        {
            SupportedSettings = traits.SupportedSettings | RuntimeSettings.Config,
        };

    private static WitValue Get(GuestContext guest, WitValue key, int missingSecret)
    {
        var name = GuestArguments.Excerpt(key.Span);
        try
        {
            return WitValue.Ok(
                WitValue.Option(GuestConfig.GetSecret(guest, name) ?? GuestConfig.Get(guest, name))
            );
        }
        catch (MissingSecretException missing)
        {
            return WitValue.Error(WitValue.Variant(missingSecret, missing.Message));
        }
    }

    private static WitValue GetAll(GuestContext guest)
    {
        var pairs = GuestConfig.All(guest).Select(pair => WitValue.Record(pair.Key, pair.Value));
        return WitValue.Ok(WitValue.List([.. pairs]));
    }

    private static WitValue GetVariable(
        GuestContext guest,
        WitValue key,
        (int MissingSecret, int Undefined, int Invalid) errors
    )
    {
        var result = Get(guest, key, errors.MissingSecret);
        if (result is not { IsOk: true, Payload.IsSome: false })
        {
            return result.IsOk ? WitValue.Ok(result.Payload.Payload) : result;
        }

        var name = GuestArguments.Excerpt(key.Span);
        return WitValue.Error(
            WitValue.Variant(
                SpinName().IsMatch(name) ? errors.Undefined : errors.Invalid,
                $"'{name}' is not under 'config' or 'secrets' in the manifest."
            )
        );
    }
}
