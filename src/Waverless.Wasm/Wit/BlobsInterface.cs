using Waverless.Kv;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Wit;

/// <summary>Implements <c>waverless:platform/blobs</c>.</summary>
internal static class BlobsInterface
{
    internal static void Declare(WitInterface wit)
    {
        wit.Use(PlatformWorld.Types, "failure");
        wit.Use(PlatformWorld.Store, "batch");
        wit.Type(
            "metadata",
            "record { length: u64, revision: u64, content-type: option<string>, file-name: "
                + "option<string> }"
        );
        wit.Resource<GuestBlobReader>("reader")
            .Method("describe", "() -> metadata", (_, reader, _) => Describe(reader.Blob))
            .Method(
                "read",
                "(offset: u64, count: u32) -> result<list<u8>, failure>",
                Fallible.Method<GuestBlobReader>((_, reader, arguments) => Read(reader, arguments))
            );
        wit.Resource<GuestBlobWriter>("writer", (_, writer) => writer.Discard())
            .Method(
                "write",
                "(bytes: list<u8>) -> result<_, failure>",
                Fallible.Method<GuestBlobWriter>(
                    (_, writer, arguments) => Write(writer, arguments[0])
                )
            )
            .Method(
                "set",
                "(lifetime: option<u64>, batch: option<borrow<batch>>) -> result<_, failure>",
                Fallible.Method<GuestBlobWriter>(Set)
            );
        wit.Function(
            "open",
            "(key: list<u8>) -> result<option<reader>, failure>",
            Fallible.Function(Open)
        );
        wit.Function(
            "create",
            "(key: list<u8>, content-type: option<string>, file-name: option<string>) -> "
                + "result<writer, failure>",
            Fallible.Function(Create)
        );
    }

    private static WitValue Open(GuestContext guest, ReadOnlySpan<WitValue> arguments) =>
        GuestBlobs.Open(guest, arguments[0].Span) is { } reader
            ? WitValue.Some(WitValue.Own(reader))
            : WitValue.None;

    private static WitValue Create(GuestContext guest, ReadOnlySpan<WitValue> arguments) =>
        WitValue.Own(
            GuestBlobs.Create(
                guest,
                arguments[0].Span,
                arguments[1].TextOrNull(),
                arguments[2].TextOrNull()
            )
        );

    private static WitValue Describe(KvBlobReader blob) =>
        WitValue.Record(
            blob.Length,
            blob.Number,
            WitValue.Option(blob.ContentType),
            WitValue.Option(blob.FileName)
        );

    private static WitValue Read(GuestBlobReader reader, ReadOnlySpan<WitValue> arguments)
    {
        reader.Seek(arguments[0].ToNumber());
        return WitValue.Bytes(reader.Read(arguments[1].U32));
    }

    private static WitValue Write(GuestBlobWriter writer, WitValue bytes)
    {
        writer.Write(bytes.Span);
        return default;
    }

    private static WitValue Set(
        GuestContext guest,
        GuestBlobWriter writer,
        ReadOnlySpan<WitValue> arguments
    ) =>
        Fallible.Write(
            guest,
            arguments,
            (batch, given) =>
            {
                writer.Set(batch, given[0].NumberOrNull());
                return default;
            }
        );
}
