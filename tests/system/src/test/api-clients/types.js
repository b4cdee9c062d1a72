// Generates TypeScript types from the OpenAPI document, mapping binary bodies to Blob.
//
// usage: node types.js DOCUMENT OUTPUT

import fs from "node:fs";
import { pathToFileURL } from "node:url";
import openapiTS, { astToString } from "openapi-typescript";
import ts from "typescript";

const BLOB = ts.factory.createTypeReferenceNode(ts.factory.createIdentifier("Blob"));

const nodes = await openapiTS(pathToFileURL(process.argv[2]), {
    transform: (schema) => (schema.format === "binary" ? BLOB : undefined),
});
fs.writeFileSync(process.argv[3], astToString(nodes));
