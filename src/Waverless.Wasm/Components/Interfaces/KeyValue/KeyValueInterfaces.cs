using Waverless.Invocations;
using Waverless.Wasm.Components.Interfaces.Spin;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Components.Interfaces.KeyValue;

/// <summary>Implements both drafts of <c>wasi:keyvalue</c>, and <c>fermyon:spin/key-value</c>.</summary>
internal static class KeyValueInterfaces
{
    private const string Store = "wasi:keyvalue/store";
    private const string ErrorCases = "no-such-store, access-denied, other(string)";

    private static readonly Errors Wasi = new(0);
    private static readonly Errors Spin = new(1);

    internal static void DeclareStore(WitInterface wit)
    {
        wit.Type("error", $"variant {{ {ErrorCases} }}");
        wit.Function("open", "(string) -> result<bucket, error>", Wasi.Open);
        DeclareKeys(wit.Resource<Bucket>("bucket"), Wasi)
            .Method(
                "list-keys",
                ListSignature("string"),
                Wasi.Catch(
                    (guest, self, arguments) => BucketListing.ListByKey(guest, self, arguments[0])
                )
            )
            .Method(
                "list-keys",
                ListSignature("u64"),
                Wasi.Catch(
                    (guest, self, arguments) => BucketListing.ListByCount(guest, self, arguments[0])
                )
            );

        static string ListSignature(string cursor) =>
            $"(option<{cursor}>) -> result<record {{ keys: list<string>, cursor: option<{cursor}> }}, error>";
    }

    internal static void DeclareSpin(WitInterface wit)
    {
        wit.Type("error", $"variant {{ store-table-full, {ErrorCases} }}");
        DeclareKeys(wit.Resource<Bucket>("store"), Spin)
            .Static("open", "(string) -> result<store, error>", Spin.Open)
            .Method(
                "get-keys",
                "() -> result<list<string>, error>",
                Spin.Catch((guest, self, _) => BucketListing.ListAll(guest, self))
            );
        SpinStores.Declare(wit);
    }

    internal static WitValue ToSpinError(GuestContext guest, PlatformFailure failure) =>
        WitValue.Error(Spin.ToValue(guest, failure));

    internal static void DeclareAtomics(WitInterface wit)
    {
        wit.Use(Store, "bucket", "error");
        wit.Function(
            "increment",
            "(borrow<bucket>, string, u64) -> result<u64, error>",
            OnBucket(
                (guest, bucket, rest) =>
                    (ulong)bucket.Increment(guest, rest[0], rest[1].U64, 0, ulong.MaxValue)
            )
        );
        wit.Function(
            "increment",
            "(borrow<bucket>, string, s64) -> result<s64, error>",
            OnBucket(
                (guest, bucket, rest) =>
                    (long)
                        bucket.Increment(guest, rest[0], rest[1].S64, long.MinValue, long.MaxValue)
            )
        );
        wit.Resource<CompareAndSwap>("cas")
            .Static(
                "new",
                "(borrow<bucket>, string) -> result<cas, error>",
                OnBucket(
                    (guest, bucket, rest) =>
                        WitValue.Own(
                            new CompareAndSwap(guest, GuestArguments.Key(bucket.Locate(rest[0])))
                        )
                )
            )
            .Method(
                "current",
                "() -> result<option<list<u8>>, error>",
                (_, self, _) => WitValue.Ok(self.Current)
            );
        wit.Function(
            "swap",
            "(cas, list<u8>) -> result<_, variant { store-error(error), cas-failed(cas) }>",
            Swap
        );
    }

    internal static void DeclareBatch(WitInterface wit)
    {
        wit.Use(Store, "bucket", "error");
        wit.Type("pair", "tuple<string, list<u8>>");
        wit.Function(
            "get-many",
            "(borrow<bucket>, list<string>) -> result<list<option<pair>>, error>",
            GetMany(
                (key, value) =>
                    value.IsSome ? WitValue.Some(WitValue.Record(key, value.Payload)) : value
            )
        );

        // Spin's copy of the second draft has this type.
        wit.Function(
            "get-many",
            "(borrow<bucket>, list<string>) -> result<list<tuple<string, option<list<u8>>>>, error>",
            GetMany((key, value) => WitValue.Record(key, value))
        );
        wit.Function(
            "set-many",
            "(borrow<bucket>, list<pair>) -> result<_, error>",
            OnBucket((guest, bucket, rest) => bucket.Set(guest, rest[0].Items))
        );
        wit.Function(
            "delete-many",
            "(borrow<bucket>, list<string>) -> result<_, error>",
            OnBucket((guest, bucket, rest) => bucket.Delete(guest, rest[0].Items))
        );
    }

    private static WitResource<Bucket> DeclareKeys(WitResource<Bucket> bucket, Errors errors) =>
        bucket
            .Method(
                "get",
                "(string) -> result<option<list<u8>>, error>",
                errors.Catch((guest, self, arguments) => self.Get(guest, arguments[0]))
            )
            .Method(
                "exists",
                "(string) -> result<bool, error>",
                errors.Catch((guest, self, arguments) => self.Contains(guest, arguments[0]))
            )
            .Method(
                "set",
                "(string, list<u8>) -> result<_, error>",
                errors.Catch(
                    (guest, self, arguments) => self.Set(guest, [WitValue.Record([.. arguments])])
                )
            )
            .Method(
                "delete",
                "(string) -> result<_, error>",
                errors.Catch((guest, self, arguments) => self.Delete(guest, arguments))
            );

    private static WitCall OnBucket(WitMethod<Bucket> operation)
    {
        var call = Wasi.Catch(operation);
        return (guest, arguments) => call(guest, arguments[0].As<Bucket>(), arguments[1..]);
    }

    private static WitCall GetMany(Func<WitValue, WitValue, WitValue> toItem) =>
        OnBucket(
            (guest, bucket, rest) =>
            {
                var entries = bucket.GetMany(guest, rest[0].Items);
                var items = new WitValue[entries.Count];
                for (var index = 0; index < items.Length; index++)
                {
                    items[index] = toItem(
                        rest[0][index].Text,
                        entries[index] is { } entry
                            ? WitValue.Some(WitValue.Bytes(entry.Value))
                            : WitValue.None
                    );
                }

                return WitValue.List(items);
            }
        );

    private static WitValue Swap(GuestContext guest, ReadOnlySpan<WitValue> arguments)
    {
        using var seen = arguments[0].As<CompareAndSwap>();
        try
        {
            return seen.TrySwap(guest, arguments[1].Span)
                ? WitValue.Ok()
                : WitValue.Error(
                    WitValue.Variant(1, WitValue.Own(new CompareAndSwap(guest, seen.Key)))
                );
        }
        catch (Exception exception) when (PlatformFailure.From(exception) is { } failure)
        {
            return WitValue.Error(WitValue.Variant(0, Wasi.ToValue(guest, failure)));
        }
    }

    /// <summary>Returns failures as an <c>error</c>.</summary>
    /// <param name="first">Index at which the <see cref="ErrorCases"/> begin.</param>
    private sealed class Errors(int first)
    {
        internal WitValue Open(GuestContext guest, ReadOnlySpan<WitValue> arguments)
        {
            if (Bucket.Open(arguments[0].Span) is { } bucket)
            {
                return bucket.CanOpen(guest)
                    ? WitValue.Ok(WitValue.Own(bucket))
                    : WitValue.Error(
                        ToValue(
                            guest,
                            new(
                                InvocationStatus.PermissionDenied,
                                $"{guest.Call.Address} may use no key of the bucket '{arguments[0].Text}'. "
                                    + $"Add \"{bucket.Pattern}\" to 'kvs' in the manifest."
                            )
                        )
                    );
            }

            LoggingInterface.Explain(
                guest,
                $"A bucket's name must have at most {Bucket.NameBytesMax} bytes and no '/'."
            );
            return WitValue.Error(WitValue.Variant(first));
        }

        internal WitMethod<Bucket> Catch(WitMethod<Bucket> operation) =>
            (guest, bucket, arguments) =>
            {
                try
                {
                    return WitValue.Ok(operation(guest, bucket, arguments));
                }
                catch (Exception exception) when (PlatformFailure.From(exception) is { } failure)
                {
                    return WitValue.Error(ToValue(guest, failure));
                }
            };

        internal WitValue ToValue(GuestContext guest, PlatformFailure failure)
        {
            LoggingInterface.Explain(guest, failure.Message);
            return failure.Status == InvocationStatus.PermissionDenied
                ? WitValue.Variant(first + 1)
                : WitValue.Variant(first + 2, failure.Message);
        }
    }
}
