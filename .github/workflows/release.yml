# A tag makes a release; see docs/releasing.md.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+*"]

permissions:
  contents: read

concurrency: release-${{ github.ref }}

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  package:
    strategy:
      matrix:
        include:
          - { arch: amd64, folder: package }
          - { arch: arm64, folder: package-arm64 }
    runs-on: ubuntu-24.04
    container:
      # The programs run on this release of Debian and later ones.
      image: rust:1.100-bookworm
      # mmdebstrap and buildah mount file systems, and QEMU is registered in binfmt_misc.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      # Git refuses a clone of the runner's user.
      - run: chown -R root:root . "$HOME"
      - run: cargo xtask publish "$GITHUB_REF_NAME" --check
      - run: cargo xtask package --arch ${{ matrix.arch }}
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.folder }}
          path: target/${{ matrix.folder }}
          if-no-files-found: error
          compression-level: 0
          overwrite: true

  publish:
    needs: [ci, package]
    # It keeps the registries' tokens from the other jobs, and can demand an approval.
    environment: release
    permissions:
      contents: write
      packages: write
    runs-on: ubuntu-24.04
    container:
      image: rust:1.100-bookworm
      # buildah needs namespaces.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: chown -R root:root . "$HOME"
      - uses: actions/download-artifact@v7
        with:
          pattern: package*
          path: target
      # A rehearsal, so that no build script and no installer of a tool sees a token.
      - run: cargo xtask publish "$GITHUB_REF_NAME"
      - run: >-
          cargo xtask publish "$GITHUB_REF_NAME"
          --forge "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
          --registry "ghcr.io/$GITHUB_REPOSITORY_OWNER"
          --npm https://registry.npmjs.org
          --pypi https://upload.pypi.org/legacy/ --pypi-index https://pypi.org/simple/
          --maven "https://maven.pkg.github.com/$GITHUB_REPOSITORY"
        env:
          GH_TOKEN: ${{ github.token }}
          REGISTRY_USER: ${{ github.actor }}
          REGISTRY_TOKEN: ${{ github.token }}
          MAVEN_USER: ${{ github.actor }}
          MAVEN_TOKEN: ${{ github.token }}
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
          PYPI_TOKEN: ${{ secrets.PYPI_TOKEN }}
