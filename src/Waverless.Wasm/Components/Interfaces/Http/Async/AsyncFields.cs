using System.Text;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>The resource <c>fields</c> of WASI 0.3, which reports an excess of size as an error.</summary>
internal static class AsyncFields
{
    private static readonly WitValue SizeExceeded = WitValue.Error(WitValue.Variant(3));

    internal static void Declare(WitInterface wit, WitInterface former)
    {
        wit.Type(
            "header-error",
            "variant { invalid-syntax, forbidden, immutable, size-exceeded, other(option<string>) }"
        );
        wit.Resource<HttpFields>("fields")
            .Constructor("()", former.CallOf("[constructor]fields"))
            .Static("from-list", "(entries) -> result<fields, header-error>", FromList)
            .Method(
                "set",
                "(string, list<list<u8>>) -> result<_, header-error>",
                (guest, self, arguments) =>
                    Change(guest, self, arguments[0], arguments[1].Items, replaces: true)
            )
            .Method(
                "append",
                "(string, list<u8>) -> result<_, header-error>",
                (guest, self, arguments) =>
                    Change(
                        guest,
                        self,
                        FindSpelling(self, arguments[0]),
                        arguments[1..],
                        replaces: false
                    )
            )
            .Method(
                "delete",
                "(string) -> result<_, header-error>",
                (guest, self, arguments) => Change(guest, self, arguments[0], [], replaces: true)
            )
            .Method("get-and-delete", "(string) -> result<list<list<u8>>, header-error>", Take);
        Reuse("get", "(borrow<fields>, string) -> list<list<u8>>", "get");
        Reuse("has", "(borrow<fields>, string) -> bool", "has");
        Reuse("copy-all", "(borrow<fields>) -> entries", "entries");
        Reuse("clone", "(borrow<fields>) -> fields", "clone");

        void Reuse(string name, string signature, string formerName) =>
            wit.Function(
                $"[method]fields.{name}",
                signature,
                former.CallOf($"[method]fields.{formerName}")
            );
    }

    private static WitValue FromList(GuestContext guest, ReadOnlySpan<WitValue> arguments)
    {
        var fields = new HttpFields();
        foreach (var entry in arguments[0].Items)
        {
            if (
                Change(guest, fields, entry[0], entry.Items[1..], replaces: false) is
                { IsOk: false } error
            )
            {
                fields.Dispose();
                return error;
            }
        }

        return WitValue.Ok(WitValue.Own(fields));
    }

    private static WitValue Take(
        GuestContext guest,
        HttpFields fields,
        ReadOnlySpan<WitValue> arguments
    )
    {
        var values = fields.Get(arguments[0].Span);
        var deleted = Change(guest, fields, arguments[0], [], replaces: true);
        return deleted.IsOk ? WitValue.Ok(values) : deleted;
    }

    private static WitValue Change(
        GuestContext guest,
        HttpFields fields,
        WitValue name,
        ReadOnlySpan<WitValue> values,
        bool replaces
    ) =>
        fields.IsImmutable || fields.HasRoom(name, values)
            ? fields.Change(guest, name, values, replaces)
            : SizeExceeded;

    /// <summary>A further value of a field gets the name of the first value.</summary>
    private static WitValue FindSpelling(HttpFields fields, WitValue name)
    {
        var wanted = name.Span;
        foreach (var (key, _) in fields.Entries)
        {
            if (Ascii.EqualsIgnoreCase(key, wanted))
            {
                return key;
            }
        }

        return name;
    }
}
