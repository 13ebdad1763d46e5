using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Components.Interfaces;

/// <summary>Links <c>wasi:sockets</c>, which many toolchains import unused, and refuses each use.</summary>
/// <remarks>The methods of sockets are not declared, because a guest never gets a socket.</remarks>
internal static class SocketInterfaces
{
    private const string Network = "wasi:sockets/network";
    private const string Family = "enum { ipv4, ipv6 }";
    private const int AccessDenied = 1;
    private const int AsyncAccessDenied = 0;

    internal static void AddTo(WitWorld world)
    {
        world.Add($"{Network}@0.2", DeclareNetwork);
        world.Add(
            "wasi:sockets/instance-network@0.2",
            wit =>
            {
                wit.Use(Network, "network");
                wit.Function(
                    "instance-network",
                    "() -> network",
                    (_, _) => WitValue.Own(new GuestNetwork())
                );
            }
        );
        world.Add(
            "wasi:sockets/ip-name-lookup@0.2",
            wit =>
            {
                DeclareResources(wit, "resolve-address-stream");
                wit.Function(
                    "resolve-addresses",
                    "(borrow<network>, string) -> result<resolve-address-stream, error-code>",
                    Refuse(AccessDenied)
                );
            }
        );
        world.Add("wasi:sockets/tcp@0.2", wit => DeclareResources(wit, "tcp-socket"));
        world.Add(
            "wasi:sockets/udp@0.2",
            wit =>
                DeclareResources(
                    wit,
                    "udp-socket",
                    "incoming-datagram-stream",
                    "outgoing-datagram-stream"
                )
        );
        world.Add("wasi:sockets/tcp-create-socket@0.2", wit => DeclareCreation(wit, "tcp"));
        world.Add("wasi:sockets/udp-create-socket@0.2", wit => DeclareCreation(wit, "udp"));
        world.Add("wasi:sockets/types@0.3", DeclareAsyncTypes);
        world.Add("wasi:sockets/ip-name-lookup@0.3", DeclareAsyncLookup);
    }

    private static void DeclareAsyncTypes(WitInterface wit)
    {
        wit.Type(
            "error-code",
            "variant { access-denied, not-supported, invalid-argument, out-of-memory, timeout, "
                + "invalid-state, address-not-bindable, address-in-use, remote-unreachable, "
                + "connection-refused, connection-broken, connection-reset, connection-aborted, "
                + "datagram-too-large, other(option<string>) }"
        );
        foreach (var socket in (string[])["tcp-socket", "udp-socket"])
        {
            wit.Resource<object>(socket)
                .Static(
                    "create",
                    $"({Family}) -> result<{socket}, error-code>",
                    Refuse(AsyncAccessDenied)
                );
        }
    }

    private static void DeclareAsyncLookup(WitInterface wit)
    {
        wit.Type(
            "error-code",
            "variant { access-denied, invalid-argument, name-unresolvable, temporary-resolver-failure, "
                + "permanent-resolver-failure, other(option<string>) }"
        );
        wit.Type(
            "address",
            "variant { ipv4(tuple<u8, u8, u8, u8>), ipv6(tuple<u16, u16, u16, u16, u16, u16, u16, u16>) }"
        );
        wit.Function(
            "resolve-addresses",
            "async (string) -> result<list<address>, error-code>",
            Refuse(AsyncAccessDenied)
        );
    }

    private static void DeclareNetwork(WitInterface wit)
    {
        wit.Use("wasi:io/error", "error");
        wit.Resource<GuestNetwork>("network");
        wit.Type(
            "error-code",
            "enum { unknown, access-denied, not-supported, invalid-argument, out-of-memory, "
                + "timeout, concurrency-conflict, not-in-progress, would-block, invalid-state, "
                + "new-socket-limit, address-not-bindable, address-in-use, remote-unreachable, "
                + "connection-refused, connection-reset, connection-aborted, datagram-too-large, "
                + "name-unresolvable, temporary-resolver-failure, permanent-resolver-failure }"
        );
        wit.Function(
            "network-error-code",
            "(borrow<error>) -> option<error-code>",
            (_, _) => WitValue.None
        );
    }

    private static void DeclareResources(WitInterface wit, params ReadOnlySpan<string> names)
    {
        wit.Use(Network, "network", "error-code");
        foreach (var name in names)
        {
            wit.Resource<object>(name);
        }
    }

    private static void DeclareCreation(WitInterface wit, string protocol)
    {
        wit.Use($"wasi:sockets/{protocol}", $"{protocol}-socket", "network", "error-code");
        wit.Function(
            $"create-{protocol}-socket",
            $"({Family}) -> result<{protocol}-socket, error-code>",
            Refuse(AccessDenied)
        );
    }

    private static WitCall Refuse(int error) =>
        (guest, _) =>
        {
            guest.Output.AppendLog(
                guest.Host,
                "Sockets are not available. Use wasi:http, and list the host under 'http_out'.\n"u8,
                isError: true
            );
            return WitValue.Error(WitValue.Variant(error));
        };
}

/// <summary>The resource <c>network</c>, which gives access to nothing.</summary>
internal sealed class GuestNetwork;
