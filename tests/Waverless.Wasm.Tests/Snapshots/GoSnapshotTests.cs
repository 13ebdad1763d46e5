using System.ComponentModel;
using System.Diagnostics;
using Waverless.Apps;
using Waverless.Wasm.Support;

namespace Waverless.Wasm.Snapshots;

/// <summary>Snapshots of a Go program that uses no SDK.</summary>
public sealed class GoSnapshotTests
{
    private const string Manifest = "snapshot: true\nfns: {f: }\n";
    private const string Program = """
        package main

        import (old "math/rand"; "math/rand/v2"; "runtime"; "strconv"; "syscall"; "time"; "unsafe")

        var began = ""
        var table = map[int]bool{}

        func init() {
            for n := range 50 { table[n] = true }
            began = strconv.Itoa(int(time.Now().UnixNano()))
            if _, isSet := syscall.Getenv("DRAW"); isSet { table[rand.Int()] = true }
        }

        func report() []byte {
            keys, choices, ready := "", "", make(chan bool)
            go close(ready)
            for range 64 {
                for key := range table { keys += strconv.Itoa(key); break }
                select { case <-ready: choices += "a"; case <-ready: choices += "b" }
            }
            runtime.GC()
            time.Sleep(time.Millisecond)
            numbers := strconv.Itoa(old.Int()) + " " + strconv.Itoa(rand.Int())
            return []byte(began + " " + keys + " " + choices + " " + numbers)
        }

        //go:wasmimport env write_result
        func writeResult(bytes unsafe.Pointer, length int32)

        func respond() { text := report(); writeResult(unsafe.Pointer(&text[0]), int32(len(text))) }

        func main() { syscall.Write(1, report()) }

        """;

    [DeepRunTheory]
    [InlineData(
        "c-shared",
        "//go:wasmexport f\nfunc f() { respond() }",
        "env: {DRAW: a}",
        "these seeds"
    )]
    [InlineData("exe", "", "", "clean_env")]
    public async Task Instances_share_the_initialization_but_no_random_numbers(
        string mode,
        string export,
        string refused,
        string reason
    )
    {
        var wasm = await BuildAsync(Program + export, mode);
        await using var app = await WasmApp.LoadManifestAsync(
            wasm,
            Manifest + "wasi: {clean_env: true}"
        );
        var first = (await SnapshotTests.CallAsync(app)).Split(' ');
        var second = (await SnapshotTests.CallAsync(app)).Split(' ');
        var e = await Assert.ThrowsAsync<AppRejectedException>(() =>
            WasmApp.LoadManifestAsync(wasm, Manifest + refused)
        );

        Assert.Equal(
            [true, false, false, false, false],
            first.Zip(second, (one, other) => one == other)
        );
        Assert.Contains(reason, e.Message, StringComparison.Ordinal);
    }

    private static async Task<byte[]> BuildAsync(string source, string mode)
    {
        var folder = Directory.CreateTempSubdirectory("waverless-go-").FullName;
        try
        {
            await File.WriteAllTextAsync(Path.Combine(folder, "main.go"), source);
            using var go = Process.Start(
                new ProcessStartInfo(
                    "go",
                    $"build -buildmode={mode} -ldflags=-s -o app.wasm main.go"
                )
                {
                    WorkingDirectory = folder,
                    RedirectStandardError = true,
                    Environment =
                    {
                        ["GOOS"] = "wasip1",
                        ["GOARCH"] = "wasm",
                        ["CGO_ENABLED"] = "0",
                    },
                }
            )!;
            Assert.Equal("", await go.StandardError.ReadToEndAsync());
            await go.WaitForExitAsync();
            return await File.ReadAllBytesAsync(Path.Combine(folder, "app.wasm"));
        }
        catch (Win32Exception)
        {
            Assert.Skip("go is not installed.");
            throw;
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}
