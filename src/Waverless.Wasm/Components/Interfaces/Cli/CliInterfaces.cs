using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Components.Interfaces;

/// <summary>Implements <c>wasi:cli</c>, with the same streams and variables as for modules.</summary>
internal static class CliInterfaces
{
    internal static void AddTo(WitWorld world)
    {
        world.Add("wasi:cli/run@0.2", wit => wit.Export(new CommandEntry()));
        world.Add("wasi:cli/environment@0.2", DeclareEnvironment);
        world.Add("wasi:cli/exit@0.2", DeclareExit);
        world.Add(
            "wasi:cli/terminal-input@0.2",
            wit => wit.Resource<GuestTerminal>("terminal-input")
        );
        world.Add(
            "wasi:cli/terminal-output@0.2",
            wit => wit.Resource<GuestTerminal>("terminal-output")
        );

        // Streams that go to the log are reported as terminals, so that guests flush each line.
        AddStream(world, "stdin", "input", () => new StandardInput(), _ => false);
        AddStream(
            world,
            "stdout",
            "output",
            () => new StandardOutput(isError: false),
            guest => !CommandEntry.IsRunning(guest)
        );
        AddStream(world, "stderr", "output", () => new StandardOutput(isError: true), _ => true);
    }

    private static void AddStream(
        WitWorld world,
        string name,
        string direction,
        Func<WasiStream> open,
        Func<GuestContext, bool> isTerminal
    )
    {
        world.Add(
            $"wasi:cli/{name}@0.2",
            wit =>
            {
                wit.Use("wasi:io/streams", $"{direction}-stream");
                wit.Function(
                    $"get-{name}",
                    $"() -> {direction}-stream",
                    (_, _) => WitValue.Own(open())
                );
            }
        );
        world.Add(
            $"wasi:cli/terminal-{name}@0.2",
            wit =>
            {
                wit.Use($"wasi:cli/terminal-{direction}", $"terminal-{direction}");
                wit.Function(
                    $"get-terminal-{name}",
                    $"() -> option<terminal-{direction}>",
                    (guest, _) =>
                        isTerminal(guest)
                            ? WitValue.Some(WitValue.Own(new GuestTerminal()))
                            : WitValue.None
                );
            }
        );
    }

    private static void DeclareEnvironment(WitInterface wit)
    {
        wit.Function(
            "get-environment",
            "() -> list<tuple<string, string>>",
            (guest, _) => GetVariables(guest)
        );
        wit.Function(
            "get-arguments",
            "() -> list<string>",
            (guest, _) =>
                WitValue.List(
                    Array.ConvertAll(WasiEnvironment.ArgumentsOf(guest), text => (WitValue)text)
                )
        );
        wit.Function("initial-cwd", "() -> option<string>", (_, _) => WitValue.Some("/"));
    }

    private static WitValue GetVariables(GuestContext guest) =>
        WitValue.List([
            .. GuestVariables
                .Pairs(guest, CommandEntry.IsRunning(guest))
                .Select(variable => WitValue.Record(variable.Name, variable.Value)),
        ]);

    private static void DeclareExit(WitInterface wit)
    {
        wit.Function(
            "exit",
            "(result)",
            (guest, arguments) => throw WasiFunctions.Exit(guest, arguments[0].IsOk ? 0 : 1)
        );
        wit.Function(
            "exit-with-code",
            "(u8)",
            (guest, arguments) => throw WasiFunctions.Exit(guest, arguments[0].S32)
        );
    }
}

/// <summary>The resources <c>terminal-input</c> and <c>terminal-output</c>, which have no methods.</summary>
internal sealed class GuestTerminal;
