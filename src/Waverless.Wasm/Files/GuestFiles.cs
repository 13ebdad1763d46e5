using System.Collections.Immutable;
using System.Text;
using Waverless.Apps;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Files;

/// <summary>Creates the file system of an invocation at its first use, and discards it at the end.</summary>
internal sealed class GuestFiles : IGuestState
{
    private static readonly ImmutableArray<string> RootNames = ["/", "/files"];

    private GuestFileSystem? _files;

    /// <summary>Returns the names under which the root folder is preopened.</summary>
    internal static ImmutableArray<string> Preopens(GuestContext guest) =>
        guest.App.Files?.Root is null && guest.Call.Function.Wasi is null ? [] : RootNames;

    internal static GuestFileSystem Of(GuestContext guest) =>
        guest.States.Get<GuestFiles>()._files ??= Create(guest);

    /// <summary>Returns whether the invocation has files that a new invocation would not find.</summary>
    internal static bool HasChanges(GuestContext guest) =>
        guest.States.Find<GuestFiles>()?._files
            is { Quota.Bytes: > 0 }
                or { HasChangedPackage: true };

    public void Clear()
    {
        _files?.Dispose();
        _files = null;
    }

    private static GuestFileSystem Create(GuestContext guest)
    {
        var settings = guest.Call.Function.Wasi ?? WasiSettings.Default;
        var quota = new TempQuota(
            guest.App.TempSpace,
            settings.TempBytes ?? TempQuota.DefaultBytes,
            guest.InstanceMemory.IsCounted ? guest.Account : null
        )
        {
            Exceeded = exceeded => Explain(guest, exceeded),
        };
        return new(
            new PackageFiles(guest.App.Files),
            quota,
            settings.HasWritableFiles,
            guest.App.Time,
            guest.ThrowIfInterrupted
        );
    }

    /// <summary>Writes to standard error, so that the log and a later failure name the setting.</summary>
    private static void Explain(GuestContext guest, TempQuota quota)
    {
        var setting =
            quota.BytesMax == quota.NodeBytesMax
                ? "Waverless:WasmTempBytesMax"
                : "'wasi: temp' in the manifest";
        var text = $"The function's files would exceed {quota.BytesMax} bytes. Raise {setting}.\n";
        guest.Output.AppendLog(guest.Host, Encoding.UTF8.GetBytes(text), isError: true);
    }
}
