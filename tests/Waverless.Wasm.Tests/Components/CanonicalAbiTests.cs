using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Support;

namespace Waverless.Wasm.Components;

/// <summary>Compares the node's canonical ABI with Wasmtime's, for random types and values.</summary>
public sealed class CanonicalAbiTests
{
    [FullRunFact]
    public async Task Values_have_the_same_bytes_and_damaged_bytes_the_same_meaning_as_in_Wasmtime()
    {
        for (var seed = 0; seed < 40; seed++)
        {
            Assert.Equal(
                await new Relay(seed).TraceAsync(usesApi: true),
                await new Relay(seed).TraceAsync(usesApi: false)
            );
        }
    }

    /// <summary>
    /// A guest that passes its arguments to the host and returns the host's result. Before each step, the
    /// guest shows its memory and core values, and then changes one byte as the host says.
    /// </summary>
    private sealed class Relay(int seed)
    {
        private readonly Random _random = new(seed);
        private readonly List<string> _trace = [];
        private RandomTypes _types = null!;
        private WitSignature _signature = null!;
        private string[] _names = [];
        private WitValue _arguments;
        private WitValue _result;
        private bool _damages;

        internal async Task<List<string>> TraceAsync(bool usesApi)
        {
            var world = new WitWorld();
            world.Add("test:abi/relay@0.2", Declare);
            _signature = world["test:abi/relay"].Functions[0].Signature;
            var options = new WasmOptions { ComponentWorld = world, ForcesComponentApi = usesApi };
            await using var app = await WasmApp.LoadAsync(
                Wat.Assemble(Text()),
                [WasmApp.Function("f")],
                options: options
            );
            Assert.Equal(usesApi, TestComponent.UsesApi(app));
            for (var round = 0; round < 30; round++)
            {
                (_arguments, _result) = (
                    _types.Create(_signature.Parameters),
                    _types.Create(_signature.Result)
                );
                _damages = round >= 10;
                var result = await app.InvokeAsync("f");
                if (!_damages)
                {
                    Assert.True(result.IsCompleted, result.Error);
                    Assert.Equal(
                        RandomTypes.Describe(_signature.Parameters, _arguments),
                        _trace[^2]
                    );
                    Assert.Equal(RandomTypes.Describe(_signature.Result, _result), result.Text);
                }

                _trace.Add($"{seed} {result.Status} {result.Text}");
            }

            return _trace;
        }

        private static string CoreType(char letter) =>
            $"{char.ToLowerInvariant(letter)}{(char.IsLower(letter) ? 32 : 64)}";

        private void Declare(WitInterface wit)
        {
            _types = new RandomTypes(_random, wit);
            _names = [_types.Declare(3), _types.Declare(2), _types.Declare(3)];
            var signature = $"({_names[0]}, {_names[1]}) -> {_names[2]}";
            wit.Function(
                "relay",
                signature,
                (_, values) =>
                {
                    _trace.Add(
                        RandomTypes.Describe(_signature.Parameters, WitValue.Record([.. values]))
                    );
                    return _result;
                }
            );
            wit.Function(
                "show",
                "(list<u8>) -> u32",
                (_, values) =>
                {
                    var bytes = values[0].Span;
                    _trace.Add(Convert.ToHexString(bytes));
                    return _damages
                        ? (_random.Next(bytes.Length) << 8) | (1 << _random.Next(8))
                        : 0;
                }
            );
            wit.Export(
                new TestComponent.Entry(
                    signature,
                    () => [.. _arguments.Items],
                    value => RandomTypes.Describe(_signature.Result, value)
                )
            );
        }

        private string Text()
        {
            var type =
                $"(param \"a\" ${_names[0]}) (param \"b\" ${_names[1]}) (result ${_names[2]})";
            return $"""
                (component
                  (import "test:abi/relay" (instance $host {_types.Text} (export "relay" (func {type}))
                    (export "show" (func (param "bytes" (list u8)) (result u32)))))
                  {string.Concat(
                    _names.Select(name => $"(alias export $host \"{name}\" (type ${name}))")
                )}
                  {TestComponent.Libc(TestComponent.Allocate)}
                  (core func $relay (canon lower (func $host "relay") (memory $memory) (realloc $realloc)))
                  (core func $show (canon lower (func $host "show") (memory $memory)))
                  (core module $main {Module()})
                  (core instance $main (instantiate $main (with "libc" (instance $libc))
                    (with "host" (instance (export "relay" (func $relay)) (export "show" (func $show))))))
                  (func $run {type} (canon lift (core func $main "run") (memory $memory) (realloc $realloc)))
                  (instance $guest (export "run" (func $run)))
                  (export "test:abi/relay" (instance $guest)))
                """;
        }

        private string Module()
        {
            var flat = (_signature.Parameters.Flat is { Length: <= 16 } few ? few : "i")
                .Select(CoreType)
                .ToArray();
            var result = _signature.Result!.Flat is [var single] ? CoreType(single) : null;
            var start = 1024 - (8 * Math.Max(flat.Length, (_signature.Result.Size + 7) / 8));
            var (at, parameters) = ($"(i32.const {start})", $"(param {string.Join(' ', flat)})");
            var stores = flat.Select(
                (core, slot) => $"({core}.store offset={slot * 8} {at} (local.get {slot}))"
            );
            var loads = string.Concat(
                flat.Select((core, slot) => $"({core}.load offset={slot * 8} {at})")
            );
            var call = result is null
                ? $"(call $relay {loads} {at}) (call $step) {at}"
                : $"({result}.store {at} (call $relay {loads})) (call $step) ({result}.load {at})";
            return $"""
                (import "libc" "memory" (memory 1))
                (import "libc" "next" (global $next (mut i32)))
                (import "host" "show" (func $show (param i32 i32) (result i32)))
                (import "host" "relay"
                  (func $relay {parameters} {(
                    result is null ? "(param i32)" : $"(result {result})"
                )}))
                (func $step (local i32 i32)
                  (local.set 0 (call $show {at} (i32.sub (global.get $next) {at})))
                  (local.set 1 (i32.add {at} (i32.shr_u (local.get 0) (i32.const 8))))
                  (i32.store8 (local.get 1) (i32.xor (i32.load8_u (local.get 1)) (local.get 0))))
                (func (export "run") {parameters} (result {result ?? "i32"})
                  {string.Concat(stores)} (call $step) {call})
                """;
        }
    }
}
