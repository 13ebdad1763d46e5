using Waverless.Wasm.Components;
using Waverless.Wasm.Components.Interfaces;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Loading;
using Waverless.Wasm.Support;

namespace Waverless.Wasm.Files;

/// <summary>Calls the host's side of the component interfaces for files, commands and sockets.</summary>
public sealed class SystemInterfaceTests : IAsyncLifetime
{
    private const string Types = "filesystem/types";

    private readonly FileGuest _package = new();
    private readonly GuestContext _guest = new();
    private WasmApp _app = null!;

    public async ValueTask InitializeAsync()
    {
        _app = await _package.LoadAsync(new() { TempBytes = 520, Arguments = ["-v"] });
        _guest.Begin((LoadedWasmApp)_app.Loaded, _app.Call("run"), _app.Host, default);
    }

    public async ValueTask DisposeAsync()
    {
        _guest.End();
        _guest.Dispose();
        await _app.DisposeAsync();
        _package.Dispose();
    }

    [Fact]
    public void A_stream_outlives_its_descriptor_and_reports_a_full_folder()
    {
        var file = Create("tmp/a").Payload;
        var stream = Call(Types, "append-via-stream", file).Payload;
        file.As<IDisposable>().Dispose();

        Assert.True(Call("io/streams", "write", stream, "12345678").IsOk);
        var error = Call("io/streams", "write", stream, "9").Payload.Payload;

        Assert.Equal(
            "insufficient-space",
            ErrorOf(Types, Call(Types, "filesystem-error-code", error))
        );
        var read = Call(Types, "read", Create("tmp/a").Payload, ulong.MaxValue, 5).Payload;
        Assert.Equal(("678", true), (read[0].Text, read[1].Bool));
    }

    [Theory]
    [InlineData("a", "read-only")]
    [InlineData("../a", "not-permitted")]
    [InlineData("tmp", "is-directory")]
    [InlineData("tmp/a/b", "no-entry")]
    public void A_file_that_cannot_be_created_returns_an_error_code(string path, string expected) =>
        Assert.Equal(expected, ErrorOf(Types, Create(path)));

    [Theory]
    [InlineData("sockets/tcp-create-socket", "create-tcp-socket")]
    [InlineData("sockets/udp-create-socket", "create-udp-socket")]
    [InlineData("sockets/ip-name-lookup", "resolve-addresses")]
    public void Sockets_are_denied(string name, string function)
    {
        Assert.Equal("access-denied", ErrorOf(name, Call(name, function)));
        Assert.Contains("http_out", Assert.Single(_app.Host.Logged).Message, default);
    }

    [Theory]
    [InlineData(false, "")]
    [InlineData(true, "")]
    [InlineData(true, "(table 30000 funcref)")]
    public async Task A_component_that_is_denied_a_socket_fails_with_the_alternative(
        bool usesApi,
        string fields
    )
    {
        // The command fails if it gets the error access-denied.
        const string Run = """
            (call $socket (i32.const 0) (i32.const 16))
            (return (i64.eq (i64.load (i32.const 16)) (i64.const 0x100000001)))
            """;
        await using var app = await WasmApp.LoadManifestAsync(
            SystemComponent.Build("", Run, fields),
            "fns: {f: }",
            new() { ForcesComponentApi = usesApi }
        );

        Assert.Matches(
            "status 1.*Sockets are not available.*http_out",
            (await app.InvokeAsync("f")).Error
        );
    }

    [Fact]
    public void Random_bytes_differ_and_are_limited()
    {
        Assert.NotEqual(Get(32), Get(32));
        Assert.Throws<GuestFaultException>(() => Get(RandomInterfaces.BytesMax + 1));

        byte[] Get(int count) => Call("random/random", "get-random-bytes", count).Span.ToArray();
    }

    [Fact]
    public void A_handler_gets_arguments_and_logs_its_standard_output()
    {
        Call("io/streams", "write", Call("cli/stdout", "get-stdout"), "hello\n");

        Assert.Equal("hello", Assert.Single(_app.Host.Logged).Message);
        Assert.Equal("-v", Call("cli/environment", "get-arguments")[1].Text);
        Assert.True(Call("cli/environment", "get-environment").Items.IsEmpty);
    }

    private static string ErrorOf(string name, WitValue result) =>
        HostWorld.Interfaces[$"wasi:{name}"].FindType("error-code")!.Names[result.Payload.Case];

    private WitValue Create(string path) =>
        Call(Types, "open-at", Call("filesystem/preopens", "get-directories")[0][0], 0, path, 1, 3);

    // A second function of the same name is for a release candidate of WASI.
    private WitValue Call(string name, string function, params WitValue[] arguments) =>
        HostWorld
            .Interfaces[$"wasi:{name}"]
            .Functions.First(found => found.Name.Split('.')[^1] == function)
            .Call!(_guest, arguments);
}
