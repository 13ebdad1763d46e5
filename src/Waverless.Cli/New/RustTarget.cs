using System.ComponentModel;
using System.Diagnostics;

namespace Waverless.Cli.New;

/// <summary>The Rust target for WebAssembly functions.</summary>
internal static class RustTarget
{
    public const string Name = "wasm32-unknown-unknown";

    /// <summary>
    /// Returns whether Rust's standard library for the WebAssembly target is installed. Also returns
    /// true if the check fails, because the compiler reports any problem during the build.
    /// </summary>
    /// <param name="rustc">Path of the compiler.</param>
    /// <param name="ct">Stops waiting for the compiler.</param>
    public static async Task<bool> IsInstalledAsync(string rustc, CancellationToken ct)
    {
        var start = new ProcessStartInfo(rustc, ["--print", "target-libdir", "--target", Name])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        try
        {
            using var process = Process.Start(start)!;
            var folder = await process.StandardOutput.ReadToEndAsync(ct);
            await process.WaitForExitAsync(ct);
            return process.ExitCode != 0 || Directory.Exists(folder.Trim());
        }
        catch (Win32Exception)
        {
            return true;
        }
    }
}
