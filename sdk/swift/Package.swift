// swift-tools-version:5.9
// `cargo xtask package --only swift` adds the generated sources. docs/chat/sdk-swift.md builds the framework.

import PackageDescription

let package = Package(
    name: "StoaChat",
    platforms: [.iOS(.v15), .macOS(.v12)],
    products: [.library(name: "StoaChat", targets: ["StoaChat"])],
    targets: [
        .binaryTarget(name: "StoaChatFFI", path: "StoaChatFFI.xcframework"),
        .target(
            name: "StoaChat",
            dependencies: ["StoaChatFFI"],
            // The library checks certificates with the system's roots.
            linkerSettings: [.linkedFramework("Security"), .linkedFramework("CoreFoundation")]
        ),
    ]
)
